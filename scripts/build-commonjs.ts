import { readdir, readFile, writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { build, type Plugin } from 'esbuild';

/*
 * Builds the library once more as CommonJS, beside the ES modules, for Jest. Node and bundlers take the ES modules for
 * `require` too (see `exports` in package.json), so a program has one copy of each class.
 */
const ROOT = join(import.meta.dirname, '..');

const keepModulesApart: Plugin = {
  name: 'keep-modules-apart',
  setup: ({ onResolve }) =>
    onResolve({ filter: /./ }, ({ kind, path }) =>
      kind === 'entry-point' ? undefined : { path: path.replace(/\.ts$/, '.cjs'), external: true },
    ),
};

const sources = await readdir(join(ROOT, 'src'), { recursive: true });
await build({
  absWorkingDir: join(ROOT, 'src'),
  entryPoints: sources.filter((file) => file.endsWith('.ts') && !/^cli\b/.test(file)),
  outdir: '../dist',
  outExtension: { '.js': '.cjs' },
  format: 'cjs',
  platform: 'node',
  target: 'node26',
  bundle: true,
  plugins: [keepModulesApart],
  // Errors are named after their classes.
  keepNames: true,
  // Jest has `import()` only behind a flag.
  supported: { 'dynamic-import': false },
  define: { 'import.meta.url': 'undefined' },
  logLevel: 'warning',
});

// Both forms have the same declarations, so that their types are the same.
const { exports } = JSON.parse(await readFile(join(ROOT, 'package.json'), 'utf8'));
for (const { require } of Object.values<{ require?: { types: string } }>(exports)) {
  if (require === undefined) continue;
  const module = `./${basename(require.types, '.d.cts')}.js`;
  const reason = 'With `module: node16` the compiler does not know that Node can require an ES module.';
  await writeFile(join(ROOT, require.types), `// @ts-ignore ${reason}\nexport * from '${module}';\n`);
}
