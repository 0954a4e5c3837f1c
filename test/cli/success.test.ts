import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import { readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { beforeAll, describe, expect, test } from 'vitest';
import { createRegisters, type RegisterClient } from '../../src/index.ts';
import { runIdempotent } from '../../src/recipes/index.ts';
import { type Cluster, startCluster } from '../support/cluster.ts';
import { MAIN } from '../support/command.ts';
import { natsServer, temporaryDirectory } from '../support/host.ts';
import { undoAfterFile } from '../support/undo.ts';
import { run, start } from './support.ts';

/* Exit code 0 means that what the user asked for has happened. */

let cluster: Cluster;
let registers: RegisterClient;
let env: Record<string, string>;
beforeAll(async () => {
  cluster = await startCluster({ members: ['n1'] });
  undoAfterFile.add(() => cluster.stop());
  await cluster.ready();
  env = { STELE_NATS: cluster.url, STELE_TIMEOUT: '60000' };
  registers = createRegisters(cluster.connection, { timeoutMs: 60_000 });
  await write('tenants.acme.eu.plan', 'users.ada', 'users.ada.mail', 'users.bob');
});

const write = (...names: string[]) => registers.writeMany(names.map((name) => ({ name, value: 1 })));
const stele = (line: string) => run(line.split(' '), { env });
const said = (text: string | RegExp) => expect.stringMatching(text);

describe('an empty result', () => {
  test.each([
    ['tenants.acme', 2, "'tenants.acme.>'"],
    ['tenants.*', 2, "'tenants.\\*.>'"],
    ['users.bob.>', 2, "'users.bob'"],
    ['tenants.acne', 1, 'has no value'],
  ])('of export %s is no file, and exit code %i', async (pattern, code, advice) => {
    const directory = await temporaryDirectory();
    expect(await stele(`export ${pattern} --to ${directory}/a.jsonl`)).toMatchObject({ code, stderr: said(advice) });
    expect(await readdir(directory)).toEqual([]);
  });

  test('of list names the pattern for the registers below the name', async () => {
    expect(await stele('list tenants.acme')).toMatchObject({ code: 2, stdout: '', stderr: said("'tenants.acme.>'") });
  });

  test.each(['export nothing.>', 'list nothing'])('of %s is true, and a success', async (line) => {
    expect(await stele(line)).toMatchObject({ code: 0, stdout: '' });
  });
});

test('an export of one register names those that it leaves out', async () => {
  const stdout = said(/^\{"register":"users\.ada",.*\n$/);
  expect(await stele('export users.ada')).toMatchObject({ code: 0, stdout, stderr: said("'users.ada.>'") });
});

test.each([
  ['{"register":"late.9","value":2}', 'has another value for late.9'],
  ['{"retire":"late.9"}', 'retires late.9'],
])('an export leaves a file with %s as it is, because the cluster contradicts it', async (line, why) => {
  // The lines of these come first, and must be taken back.
  await write(...Array.from({ length: 600 }, (_, index) => `late.early-${index}`));
  await write('late.9');
  const file = join(await temporaryDirectory(), 'a.jsonl');
  await writeFile(file, `${line}\n`);
  expect(await stele(`export late.> --to ${file}`)).toMatchObject({ code: 2, stderr: said(`${why}.*to a new file`) });
  expect(await readFile(file, 'utf8')).toBe(`${line}\n`);
});

test('empty input is neither a value nor an import, but an empty argument is a value', async () => {
  for (const line of ['write blank -', 'import -']) {
    expect(await stele(line)).toMatchObject({ code: 2, stderr: said(/is empty.*Nothing was written/) });
  }
  expect(await registers.find('blank')).toBeUndefined();
  expect(await stele('write blank ')).toMatchObject({ code: 0 });
  expect(await registers.readBytes('blank')).toHaveLength(0);
});

describe('an output that nobody reads', () => {
  test.each([
    ['list', 'stdout', 0],
    ['read users.bob', 'stdout', 0],
    ['export', 'stdout', 3],
    // The line break causes a remark before the write.
    ['write unread v\n', 'stderr', 0],
    ['page --http 127.0.0.1:0', 'stdout', 3],
  ] as const)('ends %j (%s) with %i', async (line, output, code) => {
    const running = start(line.split(' '), env);
    running.process[output]?.destroy();
    expect(await running.ended).toMatchObject({ code });
  });

  test('is not one that cannot be written', async () => {
    const args = ['-c', '"$0" "$1" read users.bob 1<"$1"', process.execPath, MAIN];
    const ended = promisify(execFile)('sh', args, { env: { PATH: process.env.PATH, ...env } });
    await expect(ended).rejects.toMatchObject({ code: 3, stderr: said('Standard output could not be written') });
  });
});

describe('a time mark', () => {
  const DIGITS = '0123456789ABCDEFGHJKMNPQRSTVWXYZ';
  const OLD_ULID = '01ARZ3NDEKTSV4RRFFQ69G5FAV';
  /** Returns an id of 128 bits in base 32, which depends only on the seed. */
  const randomId = (seed: number) => {
    const bytes = createHash('sha256').update(String(seed)).digest().subarray(0, 26);
    return Array.from(bytes, (byte, at) => DIGITS[byte % (at === 0 ? 8 : 32)]).join('');
  };

  test('goes on over real ids, most of which are older than generators are', async () => {
    await write(
      ...['00', '012', '014'].map((start) => `backfill.${start}${OLD_ULID.slice(start.length)}`),
      `backfill.${OLD_ULID}`,
    );
    expect(await stele('retire backfill --before 2019-01-01 --yes')).toMatchObject({ code: 0 });
  });

  test('is refused over random ids, of which one looks old by chance', async () => {
    await write(`random.${OLD_ULID}`, ...Array.from({ length: 50 }, (_, seed) => `random.${randomId(seed)}`));
    for (const mark of ['--before 2026-01-01', '--keep 7d']) {
      const stderr = said(/49 of the 51 .* impossible time.*by name.*Nothing was retired/);
      expect(await stele(`retire random ${mark} --yes`)).toMatchObject({ code: 2, stderr });
    }
    expect(await registers.read(`random.${OLD_ULID}`)).toBe(1);
  });

  test('erases real ids, also beside a stray one with many registers', async () => {
    const strays = ['a', 'b', 'c'].map((part) => `real.${randomId(0)}.${part}`);
    await write(`real.${OLD_ULID}`, `real.${OLD_ULID.replace(/V$/, 'W')}`, ...strays);
    expect(await stele('retire real --before 2026-01-01 --yes')).toMatchObject({ code: 0, stdout: said('covers 2') });
  });

  test('is neither set nor stopped beside the idempotency keys of a scope', async () => {
    await runIdempotent(registers, { scope: 'pay', keep: '7d', caller: 'ann', key: 'k', payload: 1 }, () => 1);
    for (const flags of ['--keep forever', '--keep forever --dry-run', '--keep 1d --yes'])
      expect(await stele(`retire pay ${flags}`)).toMatchObject({ code: 2, stderr: said('Use the name pay._keys') });
    expect(await stele('retire pay._keys --keep forever')).toMatchObject({ code: 0 });
  });

  test('stops if the list gets no answer, where a rule for a name goes on', async () => {
    const flags = `--yes --timeout 200 --nats ${(await natsServer()).url}`;
    expect(await stele(`retire a --keep 7d ${flags}`)).toMatchObject({ code: 3, stderr: said('could not be listed') });
    expect(await stele(`retire a ${flags}`)).toMatchObject({ stderr: said('goes on without') });
  });

  test('that is wider here than in a pipe is not imported, because it may retire the later lines', async () => {
    const imported = (line: object) => run(['import', '-'], { env, input: Buffer.from(JSON.stringify(line)) });
    expect(await imported({ retire: 'wide', before: '2020-01-01' })).toMatchObject({ code: 0 });
    const later = await imported({ retire: 'wide', before: '2025-01-01', strict: true });
    expect(later).toMatchObject({ code: 2, stderr: said('Import from a file') });
    expect(await registers.read('wide.2024-01')).toBeUndefined();
  });
});
