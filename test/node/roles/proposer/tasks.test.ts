import { describe, expect, test } from 'vitest';
import { DEFAULT_SETTINGS } from '../../../../src/common/settings.ts';
import type { Proposer } from '../../../../src/node/roles/proposer/proposer.ts';
import type { Task, TaskResult, Undecided } from '../../../../src/node/roles/proposer/task.ts';
import { Tasks } from '../../../../src/node/roles/proposer/tasks.ts';
import type { Ballot } from '../../../../src/protocol/ballot.ts';
import { startRound } from '../../../../src/protocol/proposer.ts';
import type { Decision } from '../../../../src/protocol/register.ts';
import { contextOf } from '../../../support/member/context.ts';
import { ballotOf, proposal } from '../../../support/paxos.ts';

const { backoffMinMs, backoffMaxMs, operationTimeoutMs } = DEFAULT_SETTINGS;
const EMPTY: Undecided = { phase: 'empty', name: 'r', ballot: ballotOf(1, 'n3') };

/** The tasks of one member, whose proposer is the test. */
function world({ isHome = false, random = 0.5 } = {}) {
  const fastAccepted: Task[] = [];
  const inRounds: Task[] = [];
  const { context, clock } = contextOf({ self: 'n3', random: () => random });
  const proposer = {
    fastPropose: (task: Task) => (isHome ? fastAccepted : inRounds).push(task),
    propose: (task: Task) => task.isDone || inRounds.push(task),
  };
  const tasks = new Tasks(context, proposer as unknown as Proposer);
  /** A round of this task begins, as a batch of rounds has it. */
  const begin = (task: Task | undefined) => {
    if (task === undefined) throw new Error('There is no such task');
    task.rounds += 1;
    task.roundStartedMs = clock.now();
    task.beginAttempt();
    return task;
  };
  const endings: Record<string, TaskResult[]> = {};
  const settle = (who: string) => (ending: TaskResult) => {
    endings[who] = [...(endings[who] ?? []), ending];
  };
  const finish = (who: string, name = 'r') => tasks.finish(name, settle(who));
  const write = (who: string, name = 'r') => tasks.write(name, proposal(who), settle(who));
  return { tasks, clock, fastAccepted, inRounds, begin, endings, settle, finish, write };
}

function beaten(highest: Ballot, at = ballotOf(1, 'n3')): Undecided {
  return { phase: 'beaten', name: 'r', ballot: at, highest };
}

function decisionOf(text: string): Decision {
  return { ballot: ballotOf(1, 'n3'), proposal: proposal(text) };
}

describe('a write', () => {
  test('is handed to the proposer once for all who write the register', () => {
    const { fastAccepted, inRounds, write, finish } = world({ isHome: true });
    write('a');
    write('b');
    finish('reader');
    expect([fastAccepted.length, inRounds.length]).toEqual([1, 0]);
  });

  test('that waited in vain is told whether anything had left; what had not never does', async () => {
    const { fastAccepted, write, endings, clock } = world({ isHome: true });
    write('a', 'left');
    for (const task of fastAccepted) task.isProposed = true;
    write('b', 'waiting');
    await clock.pass(operationTimeoutMs - 1);
    write('c', 'waiting');
    await clock.pass(11);
    expect(endings).toEqual({
      a: [{ type: 'timeout', isProposed: true }],
      b: [{ type: 'timeout', isProposed: false }],
    });
    expect(fastAccepted.map((task) => [task.name, task.isDone, task.proposal])).toEqual([
      ['left', true, null],
      ['waiting', false, proposal('c')],
    ]);
  });
});

test('a read wants its register finished in rounds, at the home too', () => {
  const { fastAccepted, inRounds, finish } = world({ isHome: true });
  finish('reader');
  expect([fastAccepted.length, inRounds.length]).toEqual([0, 1]);
});

describe('a round that found nothing', () => {
  test('answers whoever asked before it began, and not who came later: they are answered by the next', () => {
    const { inRounds, begin, finish, endings } = world();
    finish('before');
    const task = begin(inRounds[0]);
    finish('later');
    task.onUndecided(EMPTY);
    expect(endings).toEqual({ before: [{ type: 'empty' }] });
    expect(inRounds).toHaveLength(2);
    begin(inRounds[1]).onUndecided(EMPTY);
    expect(endings).toEqual({ before: [{ type: 'empty' }], later: [{ type: 'empty' }] });
    expect(inRounds).toHaveLength(2);
  });

  test('answers no writer: its own proposal is there to be proposed, in the next', () => {
    const { tasks, inRounds, begin, finish, write, endings } = world();
    finish('reader');
    const task = begin(inRounds[0]);
    write('writer');
    task.onUndecided(EMPTY);
    begin(inRounds[1]).onUndecided(EMPTY);
    expect(endings).toEqual({ reader: [{ type: 'empty' }] });
    tasks.onDecided('r', decisionOf('writer'));
    expect(endings).toMatchObject({ writer: [{ type: 'decided', decision: decisionOf('writer') }] });
  });
});

describe('a decision', () => {
  test('ends its task: who comes later begins another, and what the old one comes to is nobody’s business', async () => {
    const { tasks, inRounds, begin, write, endings, clock } = world();
    write('a');
    const task = begin(inRounds[0]);
    tasks.onDecided('r', decisionOf('x'));
    tasks.onDecided('r', decisionOf('x'));
    expect(task.isDone).toBe(true);
    write('b');
    expect(inRounds).toHaveLength(2);
    expect(inRounds[1]).not.toBe(task);
    task.onUndecided(EMPTY);
    task.onUndecided(beaten(ballotOf(9)));
    expect(endings).toEqual({ a: [{ type: 'decided', decision: decisionOf('x') }] });
    await clock.pass(2 * operationTimeoutMs);
    expect(endings.a).toHaveLength(1);
    expect(inRounds).toHaveLength(2);
  });

  test('leaves no timer behind: whoever is answered is not waited for any more', async () => {
    const { tasks, clock, write, endings } = world();
    write('a');
    tasks.onDecided('r', decisionOf('x'));
    await clock.pass(2 * operationTimeoutMs);
    expect(endings.a).toHaveLength(1);
    expect(clock.timers).toBe(0);
  });

  test('that comes while others run out of time answers each of them once', async () => {
    const { tasks, clock, endings, settle } = world();
    tasks.write('r', proposal('a'), (ending) => {
      settle('a')(ending);
      tasks.onDecided('r', decisionOf('x'));
    });
    tasks.write('r', proposal('b'), settle('b'));
    await clock.pass(2 * operationTimeoutMs);
    expect(endings).toMatchObject({ a: [{ type: 'timeout' }], b: [{ type: 'decided' }] });
    expect(endings.b).toHaveLength(1);
  });
});

describe('a beaten proposer', () => {
  test('starts over after a pause that doubles with every round up to a bound, above all it has seen', async () => {
    const { inRounds, begin, write, clock } = world({ random: 0.5 });
    write('a');
    const pauses: number[] = [];
    const task = begin(inRounds[0]);
    for (let round = 1; round <= 8; round += 1) {
      task.onUndecided(beaten(ballotOf(round, 'n2')));
      expect(task.highestBallot).toEqual(ballotOf(round, 'n2'));
      const beganMs = clock.now();
      while (inRounds.length === round) await clock.pass(1);
      pauses.push(clock.now() - beganMs);
      begin(task);
    }
    expect(pauses).toEqual([1, 2, 4, 8, 16, 32, 64, 125].map((times) => Math.min(times * 4, backoffMaxMs / 2)));
    expect(backoffMinMs).toBe(8);
  });

  test('never goes below what it has seen before', () => {
    const { inRounds, begin, write } = world();
    write('a');
    const task = begin(inRounds[0]);
    task.onUndecided(beaten(ballotOf(7, 'n2')));
    begin(task).onUndecided(beaten(ballotOf(3, 'n2')));
    expect(task.highestBallot).toEqual(ballotOf(7, 'n2'));
  });

  test('whose round no majority answered starts over above its own ballot', () => {
    const { inRounds, begin, write } = world();
    write('a');
    const task = begin(inRounds[0]);
    const votes = { yes: [], no: [] };
    const [at, own] = [ballotOf(4, 'n3'), proposal('a')];
    task.onUndecided({
      phase: 'preparing',
      name: 'r',
      ballot: at,
      ownProposal: own,
      highestAccepted: null,
      votes,
      highest: at,
    });
    expect(task.highestBallot).toEqual(at);
  });
});

describe('a round that outlasts its writer', () => {
  async function outlasted() {
    const made = world();
    made.write('first');
    const task = made.begin(made.inRounds[0]);
    await made.clock.pass(2 * operationTimeoutMs);
    return { ...made, task };
  }

  test('is joined by a retry', async () => {
    const { tasks, write, inRounds, endings } = await outlasted();
    write('retry');
    tasks.onDecided('r', decisionOf('first'));
    expect([inRounds.length, endings]).toMatchObject([
      1,
      { first: [{ type: 'timeout' }], retry: [{ type: 'decided' }] },
    ]);
  });

  test('is the last one, if nobody waits when it fails', async () => {
    const { task, clock, inRounds } = await outlasted();
    task.onUndecided(beaten(ballotOf(9)));
    await clock.pass(backoffMaxMs);
    expect([task.isDone, inRounds.length, clock.timers]).toEqual([true, 1, 0]);
  });

  test('ends with the decision', async () => {
    const { tasks, task } = await outlasted();
    tasks.onDecided('r', decisionOf('other'));
    expect(task.isDone).toBe(true);
  });
});

test('slow rounds that keep being beaten pause for about as long as they take', async () => {
  const { inRounds, begin, write, clock } = world({ random: 0.5 });
  write('a');
  const task = begin(begin(inRounds[0]));
  await clock.pass(800);
  task.onUndecided(beaten(ballotOf(9)));
  await clock.pass(399);
  expect(inRounds).toHaveLength(1);
  await clock.pass(1);
  expect(inRounds).toHaveLength(2);
});

test('a round that finds the name retired ends its task, and tells whether anything was proposed', () => {
  const { inRounds, begin, endings, write, finish } = world();
  write('writer');
  finish('reader');
  begin(inRounds[0]).onUndecided({ phase: 'retired', name: 'r' });
  const retired = [{ type: 'retired', isProposed: true }];
  expect([endings, inRounds[0]?.isDone]).toEqual([{ writer: retired, reader: retired }, true]);
});

test('a round that ran out of time is followed by one above its own ballot', () => {
  const { inRounds, begin, write } = world();
  write('writer');
  begin(inRounds[0]).onUndecided(startRound('r', ballotOf(4, 'n3'), null));
  expect(inRounds[0]?.highestBallot).toEqual(ballotOf(4, 'n3'));
});
