import { createHash } from 'node:crypto';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { gzipSync } from 'node:zlib';
import { build } from 'esbuild';

const ROOT = join(import.meta.dirname, '..');
const PAGE = join(ROOT, 'page');
const GZIPPED_BYTES_MAX = 150_000;
/** The modules of Node that the simulation needs in a browser. */
export const STAND_INS = { 'node:zlib': join(PAGE, 'simulated/zlib.ts') };

/**
 * Builds the page into one HTML file that needs no other, and allows nothing else by its policy.
 * @throws if something in it needs Node, or if it is too large.
 */
export async function buildPage(): Promise<string> {
  const script = await bundle('main.tsx');
  const style = await bundle('styles/main.css');
  const policy = [
    "default-src 'self'",
    `script-src '${hashOf(script)}'`,
    `style-src '${hashOf(style)}'`,
    "img-src 'self' data:",
    "object-src 'none'",
    "base-uri 'none'",
    "form-action 'none'",
  ].join('; ');
  const html = (await readFile(join(PAGE, 'index.html'), 'utf8'))
    .replace(
      '<meta charset="utf-8" />',
      (charset) => `${charset}\n    <meta http-equiv="Content-Security-Policy" content="${policy}" />`,
    )
    .replace('</head>', () => `<style>${style}</style>\n  </head>`)
    .replace('</body>', () => `<script type="module">${script}</script></body>`);
  const bytes = gzipSync(html).length;
  if (bytes > GZIPPED_BYTES_MAX) {
    throw new Error(`The page takes ${bytes} bytes gzipped, and may take ${GZIPPED_BYTES_MAX}: leave something out.`);
  }
  return html;
}

/** Bundles for a browser, where an import of Node's is an error unless it has a stand-in. */
export async function bundle(entry: string): Promise<string> {
  const { outputFiles } = await build({
    entryPoints: [resolve(PAGE, entry)],
    platform: 'browser',
    format: 'esm',
    target: 'es2022',
    tsconfig: join(PAGE, 'tsconfig.json'),
    alias: STAND_INS,
    bundle: true,
    minify: true,
    write: false,
    logLevel: 'silent',
  });
  // The end of a script must not stand in one.
  return (outputFiles[0]?.text ?? '').trim().replaceAll('</script', '<\\/script');
}

function hashOf(text: string): string {
  return `sha256-${createHash('sha256').update(text).digest('base64')}`;
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  const html = await buildPage();
  await mkdir(join(ROOT, 'dist/page'), { recursive: true });
  await writeFile(join(ROOT, 'dist/page/index.html'), html);
  console.log(`dist/page/index.html: ${gzipSync(html).length} bytes gzipped`);
}
