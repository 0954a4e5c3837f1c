import { appendFile, readFile, stat, truncate, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { progressLine, stepLine } from '../../src/cli/progress.ts';
import { createRegisters } from '../../src/client/index.ts';
import { matcherOf } from '../../src/common/contract/patterns.ts';
import { type Cluster, startCluster } from '../support/cluster.ts';
import { temporaryDirectory } from '../support/host.ts';
import { run } from './support.ts';

const VALUES: Readonly<Record<string, unknown>> = {
  'orders.text': 'alice',
  'orders.spaced': Buffer.from('{ "a": 1 }'),
  'orders.digits': Buffer.from('12345678901234567890'),
  'orders.bytes': Buffer.of(0, 255, 10),
  'orders.empty': Buffer.of(),
  'orders.eu.17': { owner: 'bob' },
  'other.1': 1,
};

let cluster: Cluster;
let directory: string;
beforeAll(async () => {
  cluster = await startCluster();
  directory = await temporaryDirectory();
  await cluster.ready();
  const registers = createRegisters(cluster.connection);
  for (const [name, value] of Object.entries(VALUES)) await registers.write(name, value, { opId: `op of ${name}` });
});
afterAll(() => cluster?.stop());

const namesIn = (lines: string) =>
  lines
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line).register)
    .sort();
const OF_ORDERS = Object.keys(VALUES)
  .filter((name) => name.startsWith('orders.'))
  .sort();

test('an export has every decided register that matches, and its import makes the very same of another cluster', async () => {
  // What only a majority without n1 has accepted is found too.
  await cluster.kill('n3');
  const { code, stdout, stderr } = await run(['export', 'orders.>', '--nats', cluster.url]);
  expect({ code, stderr }).toEqual({ code: 0, stderr: `stele: registers exported: ${OF_ORDERS.length}\n` });
  expect(namesIn(stdout)).toEqual(OF_ORDERS);
  cluster.start('n3');
  await cluster.ready();

  const other = await startCluster({ members: ['m1'] });
  try {
    await other.ready();
    const registers = createRegisters(other.connection);
    await registers.write('orders.text', 'eve');
    const imported = () => run(['import', '-', '--nats', other.url], { input: Buffer.from(stdout) });
    const count = OF_ORDERS.length - 1;
    expect(await imported()).toMatchObject({
      code: 1,
      stdout: 'conflict  orders.text\n',
      stderr: `stele: ${count} written, 0 already there, 1 with another value, 0 unknown.\n`,
    });
    const commits = (await other.ready())[0]?.commits;
    expect(await imported()).toMatchObject({
      code: 1,
      stderr: `stele: 0 written, ${count} already there, 1 with another value, 0 unknown.\n`,
    });
    expect((await other.ready())[0]?.commits).toBe(commits);
    const origin = createRegisters(cluster.connection);
    for (const name of OF_ORDERS.filter((name) => name !== 'orders.text')) {
      const [copy, original] = [await registers.find(name), await origin.find(name)];
      expect([copy?.bytes, copy?.winner]).toEqual([original?.bytes, `op of ${name}`]);
    }
  } finally {
    await other.stop();
  }
});

test('an export to a file goes on where it was cut off, and leaves any other file as it is', async () => {
  const file = join(directory, 'orders.jsonl');
  const exported = () => run(['export', 'orders.*', '--to', file, '--nats', cluster.url]);
  expect((await exported()).code).toBe(0);
  const whole = await readFile(file, 'utf8');
  expect(namesIn(whole)).toEqual(OF_ORDERS.filter((name) => name !== 'orders.eu.17'));
  await truncate(file, (await stat(file)).size - 10);
  expect(await exported()).toMatchObject({ code: 0, stdout: '', stderr: 'stele: registers exported: 1\n' });
  expect(await readFile(file, 'utf8')).toBe(whole);

  for (const text of ['my notes', 'my notes\n', `${whole}my notes`]) {
    await writeFile(file, text);
    expect(await exported()).toMatchObject({ code: 2, stdout: '' });
    expect(await readFile(file, 'utf8')).toBe(text);
  }
});

test('an import of a file with an ill-formed line names the line, and writes nothing', async () => {
  const file = join(directory, 'bad.jsonl');
  await writeFile(file, '{"register":"bad.1","value":1}\n');
  await appendFile(file, '{"register":"bad.2","value":2,"opid":"x"}\n');
  const { code, stderr } = await run(['import', file, '--nats', cluster.url]);
  expect({ code, stderr }).toEqual({ code: 2, stderr: expect.stringMatching(/Line 2 of .*opid/) });
  expect(await createRegisters(cluster.connection).read('bad.1')).toBeUndefined();
});

test('an export without a majority says that registers may be missing', async () => {
  await cluster.kill('n2');
  await cluster.kill('n3');
  const { code, stderr } = await run(['export', '--nats', cluster.url]);
  expect({ code, stderr }).toEqual({ code: 3, stderr: expect.stringMatching(/2 members are needed/) });
});

test('a pattern matches names as NATS matches subjects', () => {
  const names = ['a', 'a.b', 'a.b.c', 'constructor', 'b'];
  const matched = (pattern: string) => names.filter(matcherOf(pattern));
  expect(matched('>')).toEqual(names);
  expect(matched('a.>')).toEqual(['a.b', 'a.b.c']);
  expect(matched('a.*')).toEqual(['a.b']);
  expect(matched('constructor')).toEqual(['constructor']);
});

test('progress has a rate and the time left', () => {
  expect(progressLine(10_000, 0.25, 2_000)).toBe('10,000 registers, 5,000 a second, 6 s left');
  expect(progressLine(10, 0, 1_000)).toBe('10 registers, 10 a second');
  expect(stepLine('Reading n1, 5 %', 0, 0, 1_000)).toBe('Reading n1, 5 %');
  expect(stepLine('Writing a1', 10_000, 0.25, 2_000)).toBe('Writing a1: 10,000 registers, 6 s left');
});
