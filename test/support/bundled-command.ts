import { readFile } from 'node:fs/promises';
import { dirname, extname, relative } from 'node:path';
import { build, type Plugin } from 'esbuild';

/** The command line finds its other files from the places of its modules. */
const keepModuleUrls = (outdir: string): Plugin => ({
  name: 'keep-module-urls',
  setup: ({ onLoad }) =>
    onLoad({ filter: /dist.*\.js$/ }, async ({ path }) => {
      const url = `new URL(${JSON.stringify(relative(outdir, path))}, import.meta.url).href`;
      return { contents: (await readFile(path, 'utf8')).replaceAll('import.meta.url', url) };
    }),
});

/** The packages in CommonJS need this for the modules of Node. */
const REQUIRE = "const require = process.getBuiltinModule('node:module').createRequire(import.meta.url);";

/**
 * Joins a compiled command line and its packages into a few files. The tests start thousands of commands, which would
 * otherwise spend most of their time on loading modules.
 * @param bundle the new `main.js` or `main.mjs`.
 */
export async function bundleCommand(main: string, bundle: string): Promise<void> {
  const outdir = dirname(bundle);
  await build({
    entryPoints: [main],
    outdir,
    outExtension: { '.js': extname(bundle) },
    allowOverwrite: true,
    bundle: true,
    splitting: true,
    minifyWhitespace: true,
    lineLimit: 200,
    platform: 'node',
    format: 'esm',
    external: ['sqlite3', 'fs-native-extensions'],
    mainFields: ['module', 'main'],
    banner: { js: REQUIRE },
    plugins: [keepModuleUrls(outdir)],
    // Commands print the names of errors.
    keepNames: true,
    logLevel: 'error',
  });
}
