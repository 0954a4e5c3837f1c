import { describe, expect, test } from 'vitest';
import { DEFAULT_SETTINGS } from '../../../../src/common/settings.ts';
import { FloorRaiser } from '../../../../src/node/cluster/leadership/floor-raiser.ts';
import { type Ballot, higherBallot, NO_BALLOT } from '../../../../src/protocol/ballot.ts';
import type { FloorReport } from '../../../../src/protocol/floor.ts';
import { contextOf, live } from '../../../support/member/context.ts';
import { settled } from '../../../support/member/manual-clock.ts';
import { processOf } from '../../../support/member/process.ts';
import { ballotOf } from '../../../support/paxos.ts';

const { heartbeatMs } = DEFAULT_SETTINGS;
const FLOOR = ballotOf(1, 'n2');

interface Reading {
  readonly member: string;
  readonly commit: number;
  readonly isNeeded: () => boolean;
  readonly end: (isRead: boolean) => void;
  readonly fail: (cause: Error) => void;
}

/** The acting leader n2, whose home has been away for long enough. Its acceptor, peers and journals are the test. */
async function world() {
  const { context, clock, store, asked, failures } = contextOf({ self: 'n2', settings: { homeAwayMs: 1 } });
  const ownReports: ((report: FloorReport) => void)[] = [];
  const readings: Reading[] = [];
  const proposer = {
    floor: NO_BALLOT,
    fastProposesAt: undefined as Ballot | undefined,
    noteFloor: (floor: Ballot) => {
      proposer.floor = higherBallot(proposer.floor, floor);
    },
    newFloor: () => ballotOf(proposer.floor.round + 1, 'n2'),
    startFastPath: (ballot: Ballot) => {
      proposer.fastProposesAt = ballot;
    },
    stopFastPath: () => {
      proposer.fastProposesAt = undefined;
    },
  };
  const floorRaiser = new FloorRaiser(context, {
    peers: { trusts: ({ member }) => member !== 'stranger' },
    acceptor: { raiseFloor: (_, __, respond) => ownReports.push(respond) },
    proposer,
    journals: {
      readUpTo: ({ member }, commit, _, isNeeded) =>
        new Promise((end, fail) => readings.push({ member, commit, isNeeded, end, fail })),
    },
  });
  const states = live(context, floorRaiser.child);
  /** Some members answer the latest request. */
  const report = (floor: Ballot, ...members: string[]) => {
    for (const member of members) {
      if (member === 'n2') ownReports.at(-1)?.({ floor, commit: 7 });
      else asked.at(-1)?.answer({ type: 'floor', sender: processOf(member), report: { floor, commit: 7 } });
    }
  };
  const finishReading = async (isRead = true) => {
    for (const { end } of readings.splice(0)) end(isRead);
    await settled();
  };
  floorRaiser.onLeadership(true);
  await clock.pass(1);
  const state = () => states().floorRaiser;
  return {
    context,
    floorRaiser,
    clock,
    store,
    asked,
    failures,
    ownReports,
    readings,
    proposer,
    state,
    report,
    finishReading,
  };
}

/** The same acting leader, once it has asked the members to raise their floors to `FLOOR`. */
async function raising() {
  const made = await world();
  made.report(NO_BALLOT, 'n2', 'n3');
  return made;
}

describe('an acting leader raises the floor', () => {
  test('only once a majority of admitted members answers, and above their floors', async () => {
    const { asked, state, report } = await world();
    report(ballotOf(4, 'n3'), 'n3', 'n3', 'stranger');
    asked.at(-1)?.answer({ type: 'sealed', sender: processOf('n1'), follows: [] });
    expect(state()).toBe('watching');
    report(NO_BALLOT, 'n2');
    expect(asked.map(({ message, isStopped }) => [message, isStopped])).toMatchObject([
      [{ type: 'raise', ballot: NO_BALLOT }, false],
      [{ type: 'raise', ballot: ballotOf(5, 'n2') }, false],
    ]);
  });

  test('not for a majority that answered before it was relieved', async () => {
    const { floorRaiser, clock, ownReports, state, report } = await world();
    report(NO_BALLOT, 'n3');
    floorRaiser.onLeadership(false);
    floorRaiser.onLeadership(true);
    await clock.pass(1);
    ownReports[0]?.({ floor: NO_BALLOT, commit: 7 });
    expect(state()).toBe('watching');
  });

  test('not while its store is sealed', async () => {
    const { store, clock, asked } = await world();
    await clock.pass(heartbeatMs);
    await store.seal();
    await clock.pass(heartbeatMs);
    expect(asked).toHaveLength(2);
  });
});

describe('an acting leader fast-proposes at its floor', () => {
  test('once it has read the journals of a majority that promised it, up to their ends', async () => {
    const { readings, proposer, report, finishReading } = await raising();
    report(FLOOR, 'n2');
    await finishReading();
    report(FLOOR, 'n2', 'n3');
    expect([readings, proposer.fastProposesAt]).toMatchObject([[{ member: 'n3', commit: 7 }], undefined]);
    await finishReading();
    report(FLOOR, 'n1');
    expect([readings, proposer.fastProposesAt]).toEqual([[], FLOOR]);
  });

  test('not for a member that has not promised it, or whose journal could not be read', async () => {
    const { readings, state, report, finishReading } = await raising();
    report(FLOOR, 'n2');
    await finishReading();
    report(NO_BALLOT, 'n3');
    expect(readings).toEqual([]);
    report(FLOOR, 'n3');
    await finishReading(false);
    expect(state()).toBe('raising');
  });

  test('not for the journals that it read for an earlier floor', async () => {
    const { clock, readings, state, report, finishReading } = await raising();
    report(FLOOR, 'n2', 'n3');
    report(ballotOf(2, 'n1'), 'n1');
    await clock.pass(4 * heartbeatMs);
    report(NO_BALLOT, 'n2', 'n3');
    expect(readings.map(({ isNeeded }) => isNeeded())).toEqual([false, false]);
    await finishReading();
    expect(state()).toBe('raising');
  });

  test('until a member reports a higher one', async () => {
    const { proposer, report, finishReading } = await raising();
    report(FLOOR, 'n2', 'n3');
    await finishReading();
    report(ballotOf(2, 'n1'), 'n1');
    expect(proposer.fastProposesAt).toBeUndefined();
  });
});

test('a late report on an earlier request promises nothing, but shows a rival', async () => {
  const { ownReports, readings, state } = await raising();
  ownReports[0]?.({ floor: NO_BALLOT, commit: 7 });
  expect([state(), readings]).toEqual(['raising', []]);
  ownReports[0]?.({ floor: ballotOf(2, 'n1'), commit: 7 });
  expect(state()).toBe('pausing');
});

test('a member that gives up the writes without an attempt leaves its fast accepts alone', async () => {
  const { floorRaiser, proposer } = await world();
  proposer.fastProposesAt = ballotOf(0, 'n2');
  floorRaiser.onLeadership(false);
  expect(proposer.fastProposesAt).toEqual(ballotOf(0, 'n2'));
});

test('a failure of the store while a journal is read stops the member', async () => {
  const { readings, failures, report } = await raising();
  report(FLOOR, 'n3');
  readings[0]?.fail(new Error('The disk failed.'));
  await settled();
  expect(failures).toEqual([new Error('The disk failed.')]);
});

test.each<[string, (made: Awaited<ReturnType<typeof world>>) => void]>([
  ['gives up the writes', ({ floorRaiser }) => floorRaiser.onLeadership(false)],
  ['ends', ({ context }) => context.lifetime.end()],
])('a member that %s gives up its floor, and asks no more', async (_, stop) => {
  const made = await raising();
  made.report(FLOOR, 'n2', 'n3');
  await made.finishReading();
  stop(made);
  await made.clock.pass(2 * heartbeatMs);
  expect([made.proposer.fastProposesAt, made.asked.map(({ isStopped }) => isStopped)]).toEqual([
    undefined,
    [true, true],
  ]);
});
