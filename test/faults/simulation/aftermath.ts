import type { Assembled } from './assemble.ts';
import { Client } from './client.ts';
import { Dice } from './dice.ts';
import { formatCall, isSame, type Seen } from './history/history.ts';
import type { Leaders } from './leaders.ts';
import { expectErasure } from './retirement/progress.ts';
import { seenOf } from './votes.ts';

/*
 * The checks that follow the faults, for random runs and scripted scenarios alike.
 */

/** Once the faults have stopped, everything must be well within this: some operation timeouts, and what clocks jumped. */
const RECOVERY_MAX_MS = 20_000;
const WRITE_PAUSE_MS = 500;
/** The time that members have to catch up. */
const CATCH_UP_MAX_MS = 60_000;
/** The time to read every register at every member. */
const AUDIT_MAX_MS = 60_000;

/**
 * Waits until all members serve and every operation has settled. Returns whether that happened in time.
 * @param working returns the number of clients that are still at work.
 */
export async function expectRecovery(
  { world, hosts, stuck }: Assembled,
  charges: Leaders,
  working: () => number,
): Promise<boolean> {
  const { timeline, roster, flag } = world;
  const isServing = () => hosts.every(({ isHealthy, state }) => isHealthy && state === 'serving') && roster.isSettled;
  await writeWhileHomeSeemsSlow(world);
  const recovered = await timeline.pass(
    timeline.nowMs + RECOVERY_MAX_MS,
    () => working() === 0 && isServing() && stuck().length === 0 && charges.isHomeLeader,
  );
  if (recovered) return true;
  const states = hosts.map(({ member: name, state, disk }) => {
    const epoch = `epoch ${disk.epoch}${disk.isSealed ? ', sealed' : ''}`;
    return `${name} ${state} on ${disk.storeId} (${epoch})`;
  });
  const waiting = stuck().map(formatCall).join('; ');
  const detail = `${states.join(', ')}; ${roster.wanted}; ${charges.takers} in charge; ${working()} clients at work; waiting: ${waiting}`;
  flag({ property: 'once faults stop, all recover and every operation settles', register: null, detail });
  return false;
}

/** Gives a home the commits by which it notices that its disk is quick again. */
async function writeWhileHomeSeemsSlow(world: Assembled['world']): Promise<void> {
  const { timeline, roster, hosts } = world;
  const client = new Client(world, 'after', new Dice(0));
  const endMs = timeline.nowMs + RECOVERY_MAX_MS;
  for (let at = 0; roster.home?.process?.load().slowDiskMs && timeline.nowMs < endMs; at += 1) {
    const taker = hosts.find(({ takesWrites }) => takesWrites);
    void client.write(taker, `after.${at}`, { opId: 'after', value: 'v' }, WRITE_PAUSE_MS);
    await timeline.pass(timeline.nowMs + WRITE_PAUSE_MS);
  }
}

/** Waits until every member holds what was chosen and is not retired, although no client asks for it. */
export async function expectNoLag({ world, hosts, calls }: Assembled): Promise<void> {
  const { timeline, votes, flag } = world;
  const registers = new Set(calls.map(({ register }) => register));
  const missing = () =>
    hosts.flatMap(({ member, disk }) => {
      const isHeld = (name: string, chosen: Seen) => {
        const accepted = disk.registers.get(name)?.accepted ?? null;
        return accepted !== null && isSame(seenOf(accepted.proposal), chosen);
      };
      return [...registers].flatMap((register) => {
        const chosen = votes.chosen(register);
        return chosen === undefined || isHeld(register, chosen) || votes.rules.covers(register)
          ? []
          : [{ member, register }];
      });
    });
  await expectErasure(world);
  const endMs = timeline.nowMs + CATCH_UP_MAX_MS;
  // Looks now and then only: there are many events, and many registers.
  for (; missing().length > 0 && timeline.nowMs < endMs; await timeline.pass(timeline.nowMs + 100));
  if (missing().length === 0) return;
  const [first, ...others] = missing();
  const detail = `${first?.member} lacks it, and there are ${others.length} more`;
  flag({ property: 'once faults stop, no member lags', register: first?.register ?? null, detail });
}

/** Reads every register at every member, and writes one more at every member. */
export async function audit({ world, hosts, calls }: Assembled, dice: Dice): Promise<void> {
  const { timeline, flag } = world;
  const registers = [...new Set(calls.map(({ register }) => register))];
  const endMs = timeline.nowMs + AUDIT_MAX_MS;
  let auditing = hosts.length;
  for (const host of hosts) {
    const auditor = new Client(world, `auditor-of-${host.member}`, dice.fork());
    void auditor
      .audit(host, registers, () => timeline.nowMs > endMs)
      .then((failed) => {
        auditing -= 1;
        if (failed === undefined) return;
        const property = 'once faults stop, every register can be read and written';
        flag({ property, register: failed.register, detail: formatCall(failed) });
      });
  }
  await timeline.pass(endMs + RECOVERY_MAX_MS, () => auditing === 0);
}
