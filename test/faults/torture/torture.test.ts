import { rm } from 'node:fs/promises';
import { fileURLToPath } from 'node:url';
import { describe, expect, test, vi } from 'vitest';
import { initStore } from '../../../src/store/init.ts';
import { CAN_FIND_DIALER } from '../../support/dialer.ts';
import { IS_LONG, longTest } from '../../support/long.ts';
import { Dice } from '../simulation/dice.ts';
import { ENDS } from '../simulation/service/operations/operation-checker.ts';
import { findCapabilities } from './capabilities.ts';
import { copyAndStartTwice } from './double-faults.ts';
import { embed } from './embedding-faults.ts';
import { type Episode, type EpisodeOptions, runEpisode } from './episode.ts';
import { CHANGE_ENDS, MEMBER_CHANGES } from './member-changes.ts';
import { changePassword } from './nats-faults.ts';
import { carryLittle } from './network-faults.ts';
import { resetConnection, type SingleFault } from './single-faults.ts';
import type { World } from './world.ts';

const TIMEOUT_MS = 400_000;
/** Other tests share the machine. An operation that other traffic starves misses any bound. */
const SLACK_MS = 60_000;
const WITHOUT_LOCK = fileURLToPath(new URL('./without-lock.ts', import.meta.url));

async function torture(options: Partial<EpisodeOptions>): Promise<{ episode: Episode; log: string }> {
  const lines: string[] = [];
  const print = (line: string) => void lines.push(line);
  const shape = { seed: 1, lastsMs: 8_000, slackMs: SLACK_MS, members: 3, servers: 1, ...options };
  const capabilities = findCapabilities(print);
  const episode = await runEpisode({ ...shape, capabilities, print, signal: new AbortController().signal });
  return { episode, log: lines.join('\n') };
}

function timesOf({ operations }: Episode, outcome: string): number {
  return operations.entries().find(([key]) => key === outcome)?.[1] ?? 0;
}

/** Expects over 50 further writes to win. A fixed time for them would be too short on a busy machine. */
async function untilBusy(world: World): Promise<void> {
  const { calls } = world.options.recorder;
  const wins = () => calls.filter(({ outcome }) => outcome === 'won').length;
  await expect.poll(wins).toBeGreaterThan(wins() + 50);
}

/** Runs a script, and expects that it breaks no promise and that writes win again after it. */
async function expectToOutlive(script: (world: World) => Promise<void>): Promise<void> {
  const { episode, log } = await torture({
    script: async (world) => {
      await script(world);
      await world.untilServing();
      await untilBusy(world);
    },
  });
  expect(episode.violations, log).toEqual([]);
}

/** Two members copy their stores, one after the other, while clients write, and each time a second process tries to start. */
function copyStores(planted?: string) {
  return async (world: World): Promise<void> => {
    await untilBusy(world);
    for (const _ of [1, 2]) {
      expect(await copyAndStartTwice(world, planted)).toBe(true);
      await world.untilServing();
      if (world.options.violations.length > 0) return;
    }
  };
}

/** What the service promises against, and no protocol can prevent: every member comes back on an empty disk. */
async function loseEveryDisk(world: World): Promise<void> {
  const { hosts } = world.options;
  await untilBusy(world);
  await Promise.all(hosts.map((host) => host.kill()));
  for (const { id, dataDir } of hosts) {
    await rm(dataDir, { recursive: true });
    await initStore({ dataDir, member: id, members: hosts.map((host) => host.id) });
  }
}

/** Passwords that are wrong for a while, twice, and a host that listens badly and stops in any order. */
async function misuse(world: World): Promise<void> {
  const embedded = embed(world, new Dice(7));
  await untilBusy(world);
  await changePassword(world, [2_500, 80]);
  await embedded;
}

async function moveMember(world: World): Promise<void> {
  world.setCalm(true);
  const move = MEMBER_CHANGES.find(({ name }) => name.startsWith('a member moves'));
  expect(await move?.strike(world, new Dice(1))).toBe(true);
}

describe('clusters of real processes', () => {
  test('keep every promise through faults of many kinds', { timeout: TIMEOUT_MS }, async () => {
    const { episode, log } = await torture({ seed: 4, servers: 3 });
    expect(episode.violations, log).toEqual([]);
    expect(episode.faults.entries().length).toBeGreaterThan(2);
    expect(timesOf(episode, 'write won')).toBeGreaterThan(50);
    expect(timesOf(episode, 'read decided')).toBeGreaterThan(50);
    expect(episode.publications).toBeGreaterThan(50);
    expect(episode.operations.entries().some(([key]) => key.startsWith('retire'))).toBe(true);
  });

  test.runIf(IS_LONG && CAN_FIND_DIALER)(
    'in regions end and announce each write after a reset at the home (needs Linux)',
    { timeout: TIMEOUT_MS },
    async () => {
      const { episode, log } = await torture({ servers: 'regions', fault: resetConnection('n1') });
      expect(episode.violations, log).toEqual([]);
      expect(timesOf(episode, 'write won')).toBeGreaterThan(20);
    },
  );

  longTest('whose operations do not end are found out', { timeout: TIMEOUT_MS }, async () => {
    const strike: SingleFault['strike'] = async (world, check) => {
      for (const host of world.options.hosts.slice(1)) await host.kill();
      await check();
    };
    const { episode } = await torture({ slackMs: 0, fault: { name: 'a lost majority', endsWithinMs: 3_000, strike } });
    expect(episode.violations.map(({ property }) => property)).toContain(ENDS);
    if (episode.kept !== undefined) await rm(episode.kept, { recursive: true });
  });

  longTest('replace a lost disk before they move a member', { timeout: TIMEOUT_MS }, async () => {
    await expectToOutlive(async (world) => {
      for (const host of world.take(1)) {
        await host.kill();
        host.isOut = true;
        world.giveBack([host]);
      }
      await moveMember(world);
      expect(world.options.hosts.map(({ isRunning }) => isRunning)).toEqual([true, true, true]);
    });
  });

  longTest('whose change of members is overdue are found out', { timeout: TIMEOUT_MS }, async () => {
    const { episode } = await torture({
      script: async (world) => {
        vi.spyOn(world, 'undisturbedForMs', 'get').mockReturnValue(TIMEOUT_MS);
        await moveMember(world);
      },
    });
    expect(episode.violations.map(({ property }) => property)).toEqual([CHANGE_ENDS]);
    if (episode.kept !== undefined) await rm(episode.kept, { recursive: true });
  });

  longTest('count as started, however much they have logged since', { timeout: TIMEOUT_MS }, async () => {
    await expectToOutlive(async (world) => {
      const running = world.options.hosts[0]?.running;
      await expect.poll(() => running?.hasServed).toBe(true);
      running?.child.process.stdout?.emit('data', 'a line\n'.repeat(20_000));
      expect([running?.hasOpened, running?.hasServed]).toEqual([true, true]);
    });
  });

  longTest('outlive a NATS that carries less than a member needs', { timeout: TIMEOUT_MS }, async () => {
    await expectToOutlive(async (world) => {
      await untilBusy(world);
      expect(await carryLittle(world, world.options.dice, 2_048)).toBe(true);
    });
  });

  longTest(
    'outlast wrong passwords and a host that stops in any order',
    {
      timeout: TIMEOUT_MS,
    },
    async () => {
      await expectToOutlive(misuse);
    },
  );

  test('whose hosts copy the stores that they have open keep them to themselves', { timeout: TIMEOUT_MS }, async () => {
    await expectToOutlive(copyStores());
  });

  longTest('whose stores have no lock but that of SQLite are found out', { timeout: TIMEOUT_MS }, async () => {
    const { episode } = await torture({ script: copyStores(WITHOUT_LOCK) });
    const properties = new Set(episode.violations.map(({ property }) => property));
    expect(properties).toContain('a second process never opens the store');
    if (episode.kept !== undefined) await rm(episode.kept, { recursive: true });
  });

  longTest('with a message in the stream that is no decision are found out', { timeout: TIMEOUT_MS }, async () => {
    const { episode } = await torture({
      script: async (world) => {
        await untilBusy(world);
        world.options.observer.publish('register.decided.t1.of.nobody', 'x');
      },
    });
    const found = episode.violations.map(({ property }) => property);
    expect(found).toContain('the stream holds every decision, once');
    if (episode.kept !== undefined) await rm(episode.kept, { recursive: true });
  });

  test('that lose every disk are found out', { timeout: TIMEOUT_MS }, async () => {
    const { episode } = await torture({ script: loseEveryDisk });
    const properties = new Set(episode.violations.map(({ property }) => property));
    expect(properties).toContain('once written, every later read returns it or fails');
    expect(properties).toContain('linearizability');
    if (episode.kept !== undefined) await rm(episode.kept, { recursive: true });
  });
});
