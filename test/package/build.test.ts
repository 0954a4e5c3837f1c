import { existsSync } from 'node:fs';
import { cp, mkdir, readFile, rename, stat, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { startScript } from '../cli/support.ts';
import { ROOT } from '../docs/page.ts';
import { temporaryDirectory } from '../support/host.ts';

async function smallCheckout() {
  const checkout = await temporaryDirectory();
  const at = (path: string) => join(checkout, path);
  const compilerOptions = { noCheck: true, lib: ['ES5'], types: [], rootDir: 'src', outDir: 'dist' };
  await cp(join(ROOT, 'scripts/build.mjs'), at('scripts/build.mjs'));
  await symlink(join(ROOT, 'node_modules'), at('node_modules'));
  await mkdir(at('src'));
  await writeFile(at('package.json'), '{ "version": "1.2.3", "bin": { "stele": "dist/main.js" } }');
  await writeFile(at('src/main.ts'), '');
  await mkdir(at('src/common'));
  await writeFile(at('src/common/version.ts'), '');
  await writeFile(at('tsconfig.build.json'), JSON.stringify({ compilerOptions, include: ['src'] }));
  await writeFile(at('scripts/build-commonjs.ts'), '');
  await writeFile(at('scripts/build-page.ts'), 'console.log("built");');
  const prepare = async () => {
    const { code, stdout } = await startScript(at('scripts/build.mjs'), ['--if-changed']).ended;
    return code === 0 ? stdout.trim() || 'skipped' : 'failed';
  };
  return { at, prepare };
}

test('the built command is executable, because npx makes it so only when it first links a checkout', async () => {
  const { at, prepare } = await smallCheckout();
  expect(await prepare()).toBe('built');
  expect((await stat(at('dist/main.js'))).mode & 0o777).toBe(0o755);
});

test('a checkout is built again only if a source has changed, or the last build has failed', async () => {
  const { at, prepare } = await smallCheckout();
  const prepareWith = (source: string) => writeFile(at('src/a.ts'), source).then(prepare);

  expect(await prepareWith('1;')).toBe('built');
  expect(await prepareWith('1;')).toBe('skipped');
  expect(await readFile(at('dist/common/version.js'), 'utf8')).toBe('export const VERSION = "1.2.3";\n');
  expect(await prepareWith('1(')).toBe('failed');
  expect(await prepareWith('1;')).toBe('built');
  await rename(at('src/a.ts'), at('src/b.ts'));
  expect([await prepare(), existsSync(at('dist/b.js'))]).toEqual(['built', true]);
});
