import { randomUUID } from 'node:crypto';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { createRegisters } from '../../src/index.ts';
import { run } from '../cli/support.ts';
import { LAST_VERSION } from '../compatibility/releases/last-release.ts';
import { builtRelease } from '../compatibility/upgrade/releases.ts';
import { startMember } from '../support/cluster.ts';
import { MAIN } from '../support/command.ts';
import { temporaryDirectory } from '../support/host.ts';
import { IS_LONG, longTest, sample } from '../support/long.ts';
import { pauseAgainAndAgain } from '../support/pauses.ts';
import { type RoutedCluster, type Site, startRoutedCluster } from '../support/routed-cluster.ts';
import { undo } from '../support/undo.ts';

/* `npm run bench -- release --parts slow-leader` measures the latencies beside these faults. */

const throttle = ({ member }: Site) => pauseAgainAndAgain(member.pid, 80, 20);
const FAULTS = [
  {
    what: 'its link is slow',
    strike: ({ filter }: Site) => {
      filter.delay(150);
      return () => filter.delay(0);
    },
  },
  { what: 'its CPU is throttled', strike: throttle },
  { what: 'its event loop is blocked', strike: ({ member }: Site) => pauseAgainAndAgain(member.pid, 700, 1_300) },
];

const stele = ({ site }: RoutedCluster, ...args: readonly string[]) =>
  run(args, { env: { STELE_NATS: site('n2').server.url } });

async function whoTakesWrites(cluster: RoutedCluster): Promise<string[]> {
  const { stdout } = await stele(cluster, 'status', '--json');
  const { members } = JSON.parse(stdout) as { members: { member: string; takesWrites: boolean | null }[] };
  return members.flatMap(({ member, takesWrites }) => (takesWrites ? member : []));
}

/** Writes, publishes and reads all the while. Returns a function that stops, and checks that nothing failed. */
function keepCalling({ client }: RoutedCluster): () => Promise<void> {
  // In CI, other tests share the processor.
  const registers = createRegisters(client, IS_LONG ? {} : { timeoutMs: 60_000 });
  const calls: Promise<unknown>[] = [];
  const published: string[] = [];
  const timer = setInterval(() => {
    const both = Promise.all([registers.write(`a.${randomUUID()}`, 1), registers.read(`b.${randomUUID()}`)]);
    calls.push(both.then(() => [], String));
    published.push(`c.${randomUUID()}`);
    client.publish(`register.write.${published.at(-1)}`, '1');
  }, 50);
  undo.add(() => clearInterval(timer));
  return async () => {
    clearInterval(timer);
    expect((await Promise.all(calls)).flat()).toEqual([]);
    await expect.poll(() => Promise.all(published.map((name) => registers.read(name)))).not.toContain(undefined);
  };
}

async function slowDownHome(cluster: RoutedCluster, strike: (site: Site) => () => void): Promise<() => void> {
  // The acting leader has to see how quick the home can be.
  await sleep(1_000);
  const end = strike(cluster.site('n1'));
  undo.add(end);
  return end;
}

const untilAside = ({ site }: RoutedCluster) =>
  expect.poll(() => site('n1').member.log()).toMatch(/answers in \d+ ms where the others take \d+ ms/);

test.each(sample(FAULTS, 1))('the home steps aside while $what, says why, and comes back', async ({ strike }) => {
  const cluster = await startRoutedCluster();
  const stop = keepCalling(cluster);
  const end = await slowDownHome(cluster, strike);
  await untilAside(cluster);
  await expect.poll(() => whoTakesWrites(cluster)).toEqual(['n2']);
  await expect.poll(async () => (await stele(cluster, 'status')).stdout).toMatch(/has stepped aside: it answers in/);
  end();
  await expect.poll(() => whoTakesWrites(cluster)).toEqual(['n1']);
  expect(cluster.site('n1').member.log()).toContain('no longer counts as slow');
  await stop();
});

longTest(
  'it stays aside beside an observer and through a change of members, until another member is the home',
  async () => {
    const cluster = await startRoutedCluster({ mains: Array.from({ length: 4 }, () => MAIN) });
    const dataDir = join(await temporaryDirectory(), 'o1');
    expect(await stele(cluster, 'init', '--learner', '--id', 'o1', '--data', dataDir)).toMatchObject({ code: 0 });
    const observer = startMember('o1', dataDir, cluster.site('n2').server.url, ['--observer'], MAIN);
    undo.add(() => {
      observer.signal('SIGKILL');
      return observer.exit;
    });
    await expect.poll(async () => (await stele(cluster, 'members', 'list')).stdout).toMatch(/o1 +observes/);
    const stop = keepCalling(cluster);
    await slowDownHome(cluster, throttle);
    await untilAside(cluster);
    expect(await stele(cluster, 'members', 'remove', 'n4')).toMatchObject({ code: 0 });
    await sleep(8_000);
    expect(await whoTakesWrites(cluster)).toEqual(['n2']);
    await stop();
    expect(await stele(cluster, 'members', 'home', 'n3')).toMatchObject({ code: 0 });
    await expect.poll(() => whoTakesWrites(cluster)).toEqual(['n3']);
    expect((await stele(cluster, 'status')).stdout).not.toContain('stepped aside');
  },
);

longTest.each([0, 1, 2])(
  'if member %i runs the last release, it drops no message, and n2 takes the writes',
  async (place) => {
    const earlier = join(await builtRelease(LAST_VERSION), 'dist/cli/main.js');
    const cluster = await startRoutedCluster({ mains: [MAIN, MAIN, MAIN].with(place, earlier) });
    const stop = keepCalling(cluster);
    await slowDownHome(cluster, throttle);
    await untilAside(cluster);
    await expect.poll(() => whoTakesWrites(cluster)).toEqual(['n2']);
    expect(cluster.site(`n${place + 1}`).member.log()).not.toContain('dropped');
    await stop();
  },
);
