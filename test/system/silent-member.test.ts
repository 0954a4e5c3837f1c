import { randomUUID } from 'node:crypto';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { NatsConnection } from 'nats';
import { expect, test } from 'vitest';
import { createRegisters } from '../../src/index.ts';
import { LAST_VERSION } from '../compatibility/releases/last-release.ts';
import { builtRelease } from '../compatibility/upgrade/releases.ts';
import { MAIN } from '../support/command.ts';
import { until } from '../support/host.ts';
import { IS_LONG, longTest, sample } from '../support/long.ts';
import { type RoutedCluster, type Site, startRoutedCluster } from '../support/routed-cluster.ts';

/* With default pings, NATS keeps the subscriptions of a silent member for minutes. */

const SUBSCRIPTIONS_MAX = 100;
/** No member of a healthy cluster has as many. */
const WEIGHTED_MIN = 45;
/** The calls begin once the others have taken weight, or after this time. */
const NOTICED_MS = 10_000;
const PLAIN_REQUESTS = 400;
/** A fourteenth is to be expected, and chance does not reach this share. Without weights it is a third or a half. */
const SHARE_MAX = 0.18;

interface Fault {
  readonly name: string;
  readonly of: string;
  /** Strikes, and returns a function that ends the fault. */
  readonly strike: (site: Site) => () => void;
}

function freeze(...pids: readonly number[]): () => void {
  for (const pid of pids) process.kill(pid, 'SIGSTOP');
  return () => {
    for (const pid of pids) process.kill(pid, 'SIGCONT');
  };
}

const FROZEN_HOME: Fault = { name: 'the home is frozen', of: 'n1', strike: ({ member }) => freeze(member.pid) };
const FAULTS: readonly Fault[] = [
  FROZEN_HOME,
  {
    name: 'the home and its server are frozen',
    of: 'n1',
    strike: ({ member, server }) => freeze(member.pid, server.pid),
  },
  { name: 'another member is frozen', of: 'n3', strike: ({ member }) => freeze(member.pid) },
  {
    name: 'a member loses all messages between members',
    of: 'n3',
    strike: ({ filter }) => {
      filter.lose('_register.');
      return () => filter.lose();
    },
  },
];

/** Begins 50 writes and 50 reads of empty registers a second, and returns the errors. */
async function failedCalls(client: NatsConnection, seconds: number): Promise<string[]> {
  // In CI, other tests share the processor.
  const registers = createRegisters(client, IS_LONG ? {} : { timeoutMs: 60_000 });
  const failures: string[] = [];
  const call = async (_: unknown, at: number) => {
    await sleep(20 * at);
    const calls = [registers.write(`a.${randomUUID()}`, at), registers.read(`b.${randomUUID()}`)];
    await Promise.all(calls.map((one) => one.catch((error: unknown) => failures.push(String(error)))));
  };
  await Promise.all(Array.from({ length: 50 * seconds }, call));
  return failures;
}

/** Sends plain writes and reads, each once. Resolves with a function that waits for the answers to all of them. */
async function sendPlain(client: NatsConnection): Promise<() => Promise<unknown>> {
  const answers: Promise<unknown>[] = [];
  for (let count = 0; count < PLAIN_REQUESTS; count += 1) {
    const register = `c.${randomUUID()}`;
    answers.push(client.request('register.write', JSON.stringify({ register, value: 1 }), { timeout: 120_000 }));
    answers.push(client.request('register.read', JSON.stringify({ register }), { timeout: 120_000 }));
    if (count % 20 === 0) await sleep(50);
  }
  await client.flush();
  const all = Promise.all(answers);
  all.catch(() => undefined);
  return () => all;
}

/** Returns the larger one of a member's shares of the plain writes and reads, by its statistics. */
async function shareOf(client: NatsConnection, member: string): Promise<number> {
  type Statistics = { metadata: { member: string }; endpoints: { name: string; num_requests: number }[] };
  for await (const reply of await client.requestMany('$SRV.STATS.register', '', { maxWait: 60_000 })) {
    const { metadata, endpoints } = reply.json<Statistics>();
    const counts = endpoints.flatMap(({ name, num_requests }) => (name.endsWith('-envelope') ? num_requests : []));
    if (metadata.member === member) return Math.max(...counts) / PLAIN_REQUESTS;
  }
  throw new Error(`${member} has not answered.`);
}

/** Waits until all of these members have taken weight, or until none has any. */
async function untilWeighted({ site }: RoutedCluster, ids: readonly string[], isWeighted = true): Promise<void> {
  for (const id of ids)
    await expect.poll(async () => (await site(id).subscriptions()) >= WEIGHTED_MIN).toBe(isWeighted);
}

async function expectToOutlast(cluster: RoutedCluster, { of, strike }: Fault): Promise<void> {
  const { site, client } = cluster;
  const healthy = ['n1', 'n2', 'n3'].filter((id) => id !== of);
  const counts = () => Promise.all(healthy.map((id) => site(id).subscriptions()));
  const end = strike(site(of));
  const noticedMs = performance.now() + NOTICED_MS;
  await until(async () => performance.now() > noticedMs || Math.min(...(await counts())) >= WEIGHTED_MIN);
  expect(await failedCalls(client, 3)).toEqual([]);
  expect(Math.max(...(await counts()))).toBeLessThanOrEqual(SUBSCRIPTIONS_MAX);
  const answered = await sendPlain(client);
  end();
  await answered();
  expect(await shareOf(client, of)).toBeLessThan(SHARE_MAX);
  await untilWeighted(cluster, ['n1', 'n2', 'n3'], false);
  // A server that kept an interest which has gone would lose some of these.
  await (await sendPlain(client))();
}

test.each(sample(FAULTS, 1))('if $name, no call fails, and it gets few requests', async (fault) => {
  await expectToOutlast(await startRoutedCluster(), fault);
});

longTest('no call fails from the moment at which the home freezes', async () => {
  const { site, client } = await startRoutedCluster();
  const failures = failedCalls(client, 12);
  await sleep(2_000);
  freeze(site('n1').member.pid);
  expect(await failures).toEqual([]);
});

test('the others give their weight back once NATS has dropped a silent member', async () => {
  const cluster = await startRoutedCluster();
  const { pid } = cluster.site('n3').member;
  freeze(pid);
  await untilWeighted(cluster, ['n1', 'n2']);
  process.kill(pid, 'SIGKILL');
  await untilWeighted(cluster, ['n1', 'n2'], false);
});

longTest('a hub prefers the leaf nodes of the healthy members', async ({ skip }) => {
  const cluster = await startRoutedCluster({ hasHub: true });
  skip(cluster.client.info?.version.startsWith('2.9.') === true, 'This hub ignores weights: see SERVICE.md.');
  await expectToOutlast(cluster, FROZEN_HOME);
});

longTest('a frozen home of the last release gets few requests beside members of this release', async () => {
  const earlier = join(await builtRelease(LAST_VERSION), 'dist/cli/main.js');
  await expectToOutlast(await startRoutedCluster({ mains: [earlier, MAIN, MAIN] }), FROZEN_HOME);
});

longTest('five members outlast two that freeze together, and give up their weight without a majority', async () => {
  const cluster = await startRoutedCluster({ mains: Array.from({ length: 5 }, () => MAIN) });
  const pidOf = (id: string) => cluster.site(id).member.pid;
  freeze(pidOf('n1'), pidOf('n5'));
  await untilWeighted(cluster, ['n2', 'n3', 'n4']);
  expect(await failedCalls(cluster.client, 3)).toEqual([]);
  freeze(pidOf('n4'));
  await untilWeighted(cluster, ['n2', 'n3'], false);
});

longTest('the home of nine members stays within 100 subscriptions', async () => {
  const cluster = await startRoutedCluster({ mains: Array.from({ length: 9 }, () => MAIN) });
  freeze(cluster.site('n9').member.pid);
  await untilWeighted(cluster, ['n1']);
  expect(await failedCalls(cluster.client, 1)).toEqual([]);
  expect(await cluster.site('n1').subscriptions()).toBeLessThanOrEqual(SUBSCRIPTIONS_MAX);
});
