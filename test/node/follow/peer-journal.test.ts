import { expect, test } from 'vitest';
import type { ReadResult } from '../../../src/common/contract/outcomes.ts';
import { PeerJournal } from '../../../src/node/follow/peer-journal.ts';
import { ReadWindow } from '../../../src/node/follow/read-window.ts';
import type { Source } from '../../../src/node/follow/source.ts';
import type { Decide } from '../../../src/protocol/messages.ts';
import type { Decision } from '../../../src/protocol/register.ts';
import { contextOf } from '../../support/member/context.ts';
import { processOf } from '../../support/member/process.ts';

const DECISION: Decision = {
  ballot: { round: 1, member: 'n2', incarnation: 1 },
  proposal: { opId: 'op', value: new Uint8Array(1) },
};

interface World {
  /** The most registers that can be read together in time. */
  readonly inTimeMax?: number;
  /** The time that they take. */
  readonly readMs?: number;
  /** Whether the journal of the peer marks its registers as decided. */
  readonly isMarked?: boolean;
  /** Whether the member that follows has no vote. */
  readonly isLearner?: boolean;
}

/** A member that follows the journal of n2, in which each register is a commit. */
function following(
  registers: number,
  { inTimeMax = Number.POSITIVE_INFINITY, readMs = 0, isMarked, isLearner }: World = {},
) {
  const names = Array.from({ length: registers }, (_, index) => `r${index}`);
  const decided = new Set(names);
  const { context, store, clock } = contextOf();
  const source: Source = async ({ after, names: asked, withProposals }) => {
    const isEnd = after.commit > registers;
    const end = { commit: registers, openingsAfter: registers, incarnation: 0, opening: 0, registers };
    const listed = isEnd ? [] : (asked ?? names.slice(after.commit));
    const accepted = withProposals ? DECISION : null;
    return {
      type: 'pulled',
      sender: { ...processOf('n2'), commits: registers },
      next: { commit: registers, skip: asked?.length ?? 0 },
      end: isEnd ? end : undefined,
      registers: listed.map((name) => ({ name, accepted, decided: isMarked === true && decided.has(name) })),
    };
  };
  let waiting: (() => void)[] = [];
  /** Ends all reads that began together: none in time if they are too many. */
  const endReads = () => {
    const begun = waiting;
    waiting = [];
    clock.step(readMs);
    for (const end of begun) end();
  };
  const readNames: string[] = [];
  const read = (name: string, settle: (result: ReadResult | undefined) => void) => {
    readNames.push(name);
    if (waiting.length === 0) queueMicrotask(endReads);
    const begun = waiting;
    begun.push(() => {
      if (begun.length > inTimeMax) return settle({ outcome: 'unavailable' });
      settle(decided.has(name) ? { outcome: 'decided', decision: DECISION } : { outcome: 'empty' });
    });
  };
  const take = async (decides: readonly Decide[]) => {
    for (const { name, decision } of decides)
      store.registersHeld.set(name, { promised: decision.ballot, accepted: decision, decided: true });
  };
  const target = { take, holds: () => false, ...(!isLearner && { read, window: new ReadWindow(context) }) };
  const follower = new PeerJournal(context, { member: 'n2', storeId: 'disk' }, source, target);
  return { context, follower, store, decided, readNames };
}

test('a page is gone through however few registers can be read in time', async () => {
  const { follower, store } = following(1_000, { inTimeMax: 3 });
  for (let turn = 0; turn < 1_000 && follower.heldMs === undefined; turn += 1) await follower.follow(1_000);
  expect(follower.heldMs).toBeDefined();
  expect(store.registers).toBe(1_000);
  expect(store.followed.get('n2')).toEqual({ storeId: 'disk', commit: 1_000 });
});

test('decisions that the journal marks are taken without a read', async () => {
  const { follower, store, readNames } = following(1_000, { isMarked: true });
  while (follower.heldMs === undefined) await follower.follow(1_000);
  expect(store.registers).toBe(1_000);
  expect(readNames).toEqual([]);
});

test('without a vote, what the journal does not mark stays undecided until it does', async () => {
  const { follower, store, decided, readNames } = following(300, { isMarked: true, isLearner: true });
  decided.delete('r7');
  while (follower.heldMs === undefined) await follower.follow(300);
  expect([store.registers, follower.follows.undecided]).toEqual([299, ['r7']]);
  decided.add('r7');
  await follower.follow(300);
  expect([store.registers, follower.follows.undecided, readNames]).toEqual([300, [], []]);
});

test('each register that was not decided has its turn to be read again, however many stay so', async () => {
  const { follower, store, decided, readNames } = following(200);
  decided.clear();
  while (follower.heldMs === undefined) await follower.follow(200);
  expect(store.followed.get('n2')?.commit ?? 0).toBe(0);
  readNames.length = 0;
  for (let turn = 0; turn < 4; turn += 1) await follower.follow(200);
  expect(new Set(readNames).size).toBe(200);
  for (let index = 0; index < 200; index += 1) decided.add(`r${index}`);
  for (let turn = 0; turn < 4; turn += 1) await follower.follow(200);
  expect(follower.follows.undecided).toEqual([]);
  expect(store.followed.get('n2')).toEqual({ storeId: 'disk', commit: 200 });
});

test("a peer's undecided votes do not count as lag once its journal has been read", async () => {
  const { follower, decided } = following(200);
  decided.clear();
  await follower.follow(200);
  expect(follower.behind?.registers).toBe(200);
  while (follower.heldMs === undefined) await follower.follow(200);
  expect(follower.behind).toEqual({ commits: 0, registers: 0 });
});

test('steps grow among far members, also if the distance was measured after the journal was first followed', async () => {
  const { context, follower, readNames } = following(1_000, { readMs: 500 });
  const step = () => follower.follow(1_000).then(() => readNames.splice(0).length);
  expect(await step()).toBe(4);
  Object.assign(context.settings, { phaseTimeoutMs: 1_200 });
  expect([await step(), await step(), await step()]).toEqual([2, 4, 8]);
});
