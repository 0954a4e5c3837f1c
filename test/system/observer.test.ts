import { afterAll, beforeAll, expect, test } from 'vitest';
import type { MemberStatus } from '../../src/common/contract/status.ts';
import { createRegisters } from '../../src/index.ts';
import { run } from '../cli/support.ts';
import { type Cluster, startCluster } from '../support/cluster.ts';

const MEMBERS = ['n1', 'n2', 'n3'];
const OLD = 300;

let cluster: Cluster;

beforeAll(async () => {
  cluster = await startCluster();
  await cluster.ready();
  await write('old', OLD);
  expect(await stele('init', '--learner', '--id', 'o1', '--data', cluster.dataDir('o1'))).toMatchObject({ code: 0 });
  cluster.start('o1', cluster.dataDir('o1'), ['--observer']);
});
afterAll(() => cluster?.stop());

const stele = (...args: readonly string[]) => run(args, { env: { STELE_NATS: cluster.url } });
/** A client that remembers nothing. */
const registers = () => createRegisters(cluster.connection, { timeoutMs: 10_000 });

async function observer(): Promise<MemberStatus> {
  const [status] = await cluster.ready(['o1']);
  return status as MemberStatus;
}

const numbers = (count: number) => Array.from({ length: count }, (_, at) => at);
const write = (prefix: string, count: number) =>
  Promise.all(numbers(count).map((at) => registers().write(`${prefix}.${at}`, at)));
/** Reads each in a request of its own, so that NATS spreads them. */
const read = (prefix: string, count: number) =>
  Promise.all(numbers(count).map((at) => registers().read(`${prefix}.${at}`)));

/** How many reads the members have carried out for observers. */
async function passedOn(): Promise<number> {
  let count = 0;
  const answers = await cluster.connection.requestMany('$SRV.STATS.register', '', { maxMessages: 4, maxWait: 5_000 });
  for await (const answer of answers) {
    const { endpoints } = answer.json<{ endpoints: { name: string; num_requests: number }[] }>();
    count += endpoints.find(({ name }) => name === 'read-observer')?.num_requests ?? 0;
  }
  return count;
}

test('an observer copies what is decided, and has a line and no vote', async () => {
  await expect.poll(async () => (await observer()).registers).toBe(OLD);
  const { stdout } = await stele('status', '--json');
  expect(JSON.parse(stdout)).toMatchObject({ quorum: true, serving: 3, size: 3 });
  expect((await stele('members', 'list')).stdout).toMatch(new RegExp(`o1 +observes, ${OLD} registers`));
  const named = await stele('members', 'add', 'o1');
  expect(named).toMatchObject({ code: 2, stderr: expect.stringContaining('runs as an observer, which never votes') });
});

test('a register is read by a member until the observer knows its decision, so no read is behind a write', async () => {
  const before = await passedOn();
  expect(await read('new', 100)).toEqual(numbers(100).map(() => undefined));
  expect(await passedOn()).toBeGreaterThan(before);
  await write('new', 100);
  expect(await read('new', 100)).toEqual(numbers(100));
});

test('with all members gone the observer reads what is decided, and says of nothing else that it is empty', async () => {
  await expect.poll(async () => (await observer()).registers).toBe(OLD + 100);
  await Promise.all(MEMBERS.map((id) => cluster.kill(id)));
  expect(await read('old', OLD)).toEqual(numbers(OLD));
  const { headers } = await cluster.connection.request('register.read.never', '', { timeout: 10_000 });
  expect(headers?.get('Register-Outcome')).toBe('unavailable');
  expect(JSON.parse((await stele('status', '--json')).stdout)).toMatchObject({ quorum: false, serving: 0 });
  for (const id of MEMBERS) cluster.start(id);
  await cluster.ready();
});

test('the observer says that a name is retired, whether or not it had its value', async () => {
  await write('gone', 20);
  await registers().retire('gone');
  const codes = async () => {
    const reads = numbers(60).map((at) => registers().read(`gone.${at % 40}`));
    return new Set(await Promise.all(reads.map((read) => read.catch(({ code }) => code))));
  };
  await expect.poll(codes).toEqual(new Set(['STELE_RETIRED']));
});

test('it follows the members that a change leaves, and nobody misses it when it is gone', async () => {
  expect(await stele('members', 'remove', 'n3')).toMatchObject({ code: 0 });
  await expect.poll(async () => (await observer()).members).toEqual(['n1', 'n2']);
  await write('later', 50);
  expect(await read('later', 50)).toEqual(numbers(50));
  await cluster.kill('o1');
  expect(await read('later', 50)).toEqual(numbers(50));
  expect(new Set((await write('last', 50)).map(({ outcome }) => outcome))).toEqual(new Set(['won']));
});
