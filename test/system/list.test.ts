import { afterAll, beforeAll, expect, test } from 'vitest';
import { createRegisters } from '../../src/index.ts';
import { run } from '../cli/support.ts';
import { type Cluster, startCluster } from '../support/cluster.ts';

const COUNT = 5_000;

let cluster: Cluster;
const expected = Array.from({ length: COUNT }, (_, at) => `orders.number-${at}`).sort();

beforeAll(async () => {
  cluster = await startCluster();
  await cluster.ready();
  const entries = expected.map((name) => ({ name, value: 1 }));
  for await (const { outcome } of registers().writeMany(entries)) expect(outcome).toBe('won');
});
afterAll(() => cluster?.stop());

/** A client that waits for long: these tests share their machine. */
const registers = () => createRegisters(cluster.connection, { timeoutMs: 20_000 });

async function names(pattern = 'orders.>'): Promise<string[]> {
  const found: string[] = [];
  for await (const { name } of registers().list(pattern)) found.push(name);
  return found;
}

const stele = (...args: readonly string[]) => run(args, { env: { STELE_NATS: cluster.url } });

test('a list has every register once and in order, whichever members NATS asks for its pages', async () => {
  expect(await names()).toEqual(expected);
  const found: string[] = [];
  for (let after: string | undefined = ''; after !== undefined;) {
    const request: string = JSON.stringify({ list: 'orders.>', after, limit: 300 });
    const reply = await cluster.connection.request('register.read', request, { timeout: 20_000 });
    const page: { registers: { register: string }[]; after?: string } = reply.json();
    expect(page.registers.length).toBeLessThanOrEqual(300);
    found.push(...page.registers.map(({ register }) => register));
    after = page.after;
  }
  expect(found).toEqual(expected);
});

test('what was written just before is in the list, whichever member is asked', async () => {
  for (let at = 0; at < 20; at += 1) {
    await registers().write(`fresh.${at}`, at);
    expect(await names('fresh.*')).toHaveLength(at + 1);
  }
});

test('an observer lists too, and its pages go on at any member', async () => {
  expect(await stele('init', '--learner', '--id', 'o1', '--data', cluster.dataDir('o1'))).toMatchObject({ code: 0 });
  cluster.start('o1', cluster.dataDir('o1'), ['--observer']);
  await cluster.ready(['o1']);
  for (let at = 0; at < 20; at += 1) {
    await registers().write(`observed.${at}`, at);
    expect(await names('observed.*')).toHaveLength(at + 1);
  }
  expect(new Set(await names())).toEqual(new Set(expected));
});

test('stele list prints names, values and JSON', async () => {
  const list = async (...args: string[]) => {
    const { code, stdout, stderr } = await stele('list', ...args);
    expect({ code, stderr }).toEqual({ code: 0, stderr: '' });
    return stdout.trimEnd().split('\n');
  };
  expect(await list('orders.>')).toEqual(expected);
  expect(await list('orders.>', '--after', expected[9] ?? '', '--limit', '3')).toEqual(expected.slice(10, 13));
  // On a busy machine, another member than the home may have decided it.
  const [line] = await list('fresh.*', '--values');
  expect(line).toMatch(/^fresh\.0 {2}0 {2}\d+\/n[123]\/1$/);
  expect(JSON.parse((await list('fresh.7', '--values', '--json'))[0] ?? '')).toMatchObject({
    register: 'fresh.7',
    value: 7,
  });
  expect(await list('fresh.7', '--json')).toEqual(['{"register":"fresh.7"}']);
  for (const bad of [['a..b'], ['--limit', '0'], ['--after', 'a.*']])
    expect(await stele('list', ...bad)).toMatchObject({ code: 2 });
});

test('a majority lists everything, and fewer say that they cannot', async () => {
  await cluster.kill('o1');
  await cluster.kill('n1');
  expect(new Set(await names())).toEqual(new Set(expected));
  await cluster.kill('n2');
  expect(await stele('list', '--timeout', '2000')).toMatchObject({ code: 3, stdout: '' });
});
