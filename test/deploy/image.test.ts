import { execFile } from 'node:child_process';
import { cp, mkdir, mkdtemp, readFile, rm, stat, symlink } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { expect, onTestFinished, test } from 'vitest';

const ROOT = fileURLToPath(new URL('../../', import.meta.url));
/** It compiles everything, beside other tests. */
const BUILD_TIMEOUT_MS = 300_000;
/** The packages are those of this checkout. All else is done as the Dockerfile says. */
const STANDS_FOR_PACKAGES = /^(\w+=\w+ )?npm (ci|rebuild|prune)\b/;
/** Only root can give a directory away. */
const NEEDS_ROOT = /^install --directory --owner/;

test(
  'the Dockerfile makes an image from exactly its build context, in which a store can be made',
  async () => {
    const image = await mkdtemp(join(tmpdir(), 'stele-image-'));
    onTestFinished(() => rm(image, { recursive: true, force: true }));
    const [build = [], run = []] = await stages();
    const context = join(image, 'context');
    for (const path of await included()) await cp(join(ROOT, path), join(context, path), { recursive: true });

    const builder = join(image, 'build');
    await mkdir(join(builder, 'app'), { recursive: true });
    await symlink(join(ROOT, 'node_modules'), join(builder, 'app/node_modules'));
    await follow(build, builder, context);
    await rm(join(builder, 'app/node_modules'));
    for (const name of await productionPackages()) {
      await mkdir(dirname(join(builder, 'app', name)), { recursive: true });
      await symlink(join(ROOT, name), join(builder, 'app', name));
    }

    const final = join(image, 'final');
    for (const directory of ['app', 'tmp', 'usr/local/bin']) await mkdir(join(final, directory), { recursive: true });
    await follow(run, final, builder);
    expect((await shell('stele --help', final)).stdout).toContain('Usage: stele');
  },
  BUILD_TIMEOUT_MS,
);

/** Reads the instructions of each stage. */
async function stages(): Promise<string[][]> {
  const text = (await readFile(join(ROOT, 'Dockerfile'), 'utf8')).replaceAll(/^#.*\n/gm, '').replaceAll('\\\n', '');
  return text
    .split(/^FROM .*\n/m)
    .slice(1)
    .map((stage) => stage.split('\n').filter((line) => line !== ''));
}

/** Lists what the build context has: all that .dockerignore takes back after it left everything out. */
async function included(): Promise<string[]> {
  const lines = (await readFile(join(ROOT, '.dockerignore'), 'utf8')).split('\n').filter((line) => /^[^#]/.test(line));
  expect(lines.shift()).toBe('*');
  return lines.map((line) => /^!([\w./-]+)$/.exec(line)?.[1] ?? expect.fail(`not understood: ${line}`));
}

async function productionPackages(): Promise<string[]> {
  const lock = JSON.parse(await readFile(join(ROOT, 'package-lock.json'), 'utf8')) as {
    packages: Record<string, { dev?: boolean; devOptional?: boolean }>;
  };
  return Object.entries(lock.packages).flatMap(([name, { dev }]) =>
    /^node_modules\/(@[^/]+\/)?[^/]+$/.test(name) && dev !== true ? [name] : [],
  );
}

/** Carries out `COPY` and `RUN` below a directory that stands for the root of the image. */
async function follow(instructions: readonly string[], root: string, source: string): Promise<void> {
  for (const instruction of instructions) {
    const [name, ...words] = instruction.split(' ');
    if (name === 'COPY') await copy(words, root, source);
    if (name !== 'RUN') continue;
    const commands = words.join(' ').split(' && ');
    const own = commands.filter((one) => !STANDS_FOR_PACKAGES.test(one) && !NEEDS_ROOT.test(one));
    if (own.length > 0) await shell(own.join(' && '), root);
  }
}

async function copy(words: readonly string[], root: string, source: string): Promise<void> {
  const paths = words.filter((word) => !word.startsWith('--'));
  const to = join(root, 'app', paths.pop() ?? '');
  for (const path of paths) {
    // As Docker does: what is in a directory, but a file into the directory that is named.
    const target = (await stat(join(source, path))).isDirectory() ? to : join(to, basename(path));
    await cp(join(source, path), target, { recursive: true, verbatimSymlinks: true });
  }
}

function shell(command: string, root: string) {
  const below = command.replaceAll(/(?<= )\/(?=\w)/g, `${root}/`);
  const env = { ...process.env, PATH: `${join(root, 'usr/local/bin')}:${process.env.PATH}` };
  return promisify(execFile)('sh', ['-c', below], { cwd: join(root, 'app'), env });
}
