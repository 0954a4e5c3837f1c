import { describe, expect, test } from 'vitest';
import { DEFAULT_SETTINGS } from '../../../src/common/settings.ts';
import { GoneError } from '../../../src/node/follow/source.ts';
import type { Retirement } from '../../../src/protocol/retirement.ts';
import { encodeEntry } from '../../../src/protocol/retirement-log.ts';
import type { ManualClock } from '../../support/member/manual-clock.ts';
import { VOTED } from '../../support/member/test-store.ts';
import { world } from './rule-log-world.ts';

const { phaseTimeoutMs, operationTimeoutMs } = DEFAULT_SETTINGS;
const rulesFor = (name: string): Retirement[] => [{ kind: 'name', name }];

/** Returns the result that a promise has after some time, or "pending". */
async function resultWithin<Result>(clock: ManualClock, waitMs: number, result: Promise<Result>) {
  return await Promise.race([result, clock.pass(waitMs).then(() => 'pending')]);
}

describe('an entry', () => {
  test('follows the applied ones, and is applied when it is reported as appended', async () => {
    const { stores, log } = world();
    await stores[0].retire('a');
    expect(await log.append(rulesFor('b'))).toBe(true);
    expect([stores[0].retired.entries, stores[0].retired.covers('b')]).toEqual([2, true]);
  });

  test('that loses to another one applies that one', async () => {
    const { stores, paxos, log } = world();
    paxos.decide = ({ opId }) => ({ opId, value: encodeEntry(rulesFor('other')) });
    expect(await log.append(rulesFor('a'))).toBe(false);
    expect([...stores[0].retired.rules()]).toMatchObject(rulesFor('other'));
  });

  test('that is not decided in time is not applied', async () => {
    const { stores, paxos, log } = world();
    paxos.decide = () => undefined;
    expect([await log.append(rulesFor('a')), stores[0].retired.entries]).toEqual([undefined, 0]);
  });
});

describe('an entry counts as applied', () => {
  async function withEntryAt(...places: number[]) {
    const made = world();
    for (const at of places) await made.stores[at]?.retire('a');
    return { ...made, isApplied: () => resultWithin(made.clock, operationTimeoutMs, made.log.isApplied(1)) };
  }

  test('as soon as a majority has applied it', async () => {
    const { stores, clock, log } = await withEntryAt(0);
    const isApplied = log.isApplied(1);
    expect(await resultWithin(clock, 100, isApplied)).toBe('pending');
    await stores[1].retire('a');
    expect(await resultWithin(clock, 10, isApplied)).toBe(true);
  });

  test('although each answer takes longer than a phase', async () => {
    const { stores, delay, isApplied } = await withEntryAt(0, 1);
    delay(stores[1], phaseTimeoutMs + 50);
    expect(await isApplied()).toBe(true);
  });

  test('not by a minority, and the others are not asked for ever', async () => {
    const { clock, isApplied } = await withEntryAt(0);
    expect(await isApplied()).toBe(false);
    await clock.pass(100);
    expect(clock.timers).toBe(0);
  });

  test('not by a store with a vote on the next epoch, whose members may not have applied it', async () => {
    const { stores, isApplied } = await withEntryAt(0, 1);
    await stores[1].put(VOTED, '_epoch.1');
    expect(await isApplied()).toBe(false);
  });

  test('only by the peers, if this member cannot read its vote on the next epoch', async () => {
    const { stores, isApplied } = await withEntryAt(0, 1);
    stores[0].damageRegister('_epoch.1');
    expect(await isApplied()).toBe(false);
    await stores[2].retire('a');
    expect(await isApplied()).toBe(true);
  });
});

describe('catching up', () => {
  function withClocks() {
    const made = world();
    for (const [at, store] of made.stores.entries()) store.timeMs = 1_000 * (at + 1);
    return { ...made, catchUp: (waitMs = phaseTimeoutMs) => resultWithin(made.clock, waitMs, made.log.catchUp()) };
  }

  test('applies the rules of the others, and returns the time that a majority has reached', async () => {
    const { stores, catchUp } = withClocks();
    await stores[2].retire('a');
    await stores[2].put(VOTED, '_epoch.1');
    expect([await catchUp(0), stores[0].retired.entries]).toEqual([2_000, 1]);
  });

  test.each([
    [49, 2_000],
    [51, 1_000],
  ])('waits only briefly for the third clock (%i ms)', async (delayMs, agreedMs) => {
    const { stores, delay, catchUp } = withClocks();
    delay(stores[2], delayMs);
    expect(await catchUp(50)).toBe(agreedMs);
  });

  test('waits as long as an operation for the second clock', async () => {
    const { stores, delay, catchUp } = withClocks();
    for (const peer of stores.slice(1)) delay(peer, operationTimeoutMs - 1);
    expect(await catchUp(operationTimeoutMs)).toBe(2_000);
  });

  test('gives the third clock its whole grace, also beyond the time of an operation', async () => {
    const { stores, delay, catchUp } = withClocks();
    delay(stores[1], operationTimeoutMs - 1);
    delay(stores[2], operationTimeoutMs + 10);
    expect(await catchUp(operationTimeoutMs + 50)).toBe(2_000);
  });

  test('counts no member that is gone, was never met, or is in another epoch', async () => {
    const { stores, catchUp } = withClocks();
    stores[1].onPull = () => Promise.reject(new GoneError('n2'));
    stores[2].moveToEpoch(1);
    expect(await catchUp()).toBeUndefined();
    stores[2].moveToEpoch(0);
    stores[0].peers.delete('n3');
    expect(await catchUp()).toBeUndefined();
  });

  test('passes a failure of the store on', async () => {
    const { stores, catchUp } = withClocks();
    stores[0].onPull = () => Promise.reject(new Error('The disk failed.'));
    await expect(catchUp()).rejects.toThrow('The disk failed.');
  });
});
