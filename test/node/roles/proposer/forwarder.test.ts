import { describe, expect, test } from 'vitest';
import { DEFAULT_SETTINGS, type Settings } from '../../../../src/common/settings.ts';
import { Forwarder } from '../../../../src/node/roles/proposer/forwarder.ts';
import type { TaskResult } from '../../../../src/node/roles/proposer/task.ts';
import { Tasks } from '../../../../src/node/roles/proposer/tasks.ts';
import type { Decide, Reply } from '../../../../src/protocol/messages.ts';
import type { RegisterState } from '../../../../src/protocol/register.ts';
import { contextOf } from '../../../support/member/context.ts';
import { settled } from '../../../support/member/manual-clock.ts';
import { accepted, proposal } from '../../../support/paxos.ts';

const { phaseTimeoutMs } = DEFAULT_SETTINGS;
const DECISION = accepted('0/n1/1', 'v');

/** The tasks of n3, whose fast proposer is n1. Its store, its proposer and the fast proposer are the test. */
function world(settings: Partial<Settings> = {}) {
  const stored = new Map<string, RegisterState>();
  const { context, clock, store } = contextOf({
    self: 'n3',
    settings: { openingsInFlightMax: 4, ...settings },
    store: {
      find: () => undefined,
      load: async (names) => new Map([...stored].filter(([name]) => names.includes(name))),
    },
  });
  const own: string[] = [];
  const recorded: Decide[] = [];
  const passes: { to: string; names: string[]; reply: (...replies: Reply[]) => void; isStopped: boolean }[] = [];
  const results = new Map<string, TaskResult>();
  const fastProposers = {
    fastProposer: 'n1' as string | undefined,
    giveUp: (member: string) => void own.push(`without ${member}`),
  };
  const proposer = {
    isFastPath: false,
    fastPropose: ({ name }: { name: string }) => void own.push(`open ${name}`),
    propose: ({ name, isDone }: { name: string; isDone: boolean }) => void (isDone || own.push(`propose ${name}`)),
  };
  const learn = (decides: readonly Decide[]) => {
    for (const { type, name, decision } of decides) if (type === 'decide') tasks.onDecided(name, decision);
  };
  const forwarder = new Forwarder(context, {
    proposer,
    fastProposers,
    learner: { learn },
    messenger: {
      recordDecided: (decides) => void recorded.push(...decides),
      pass: (to, writes, onReplies) => {
        const names = writes.map(({ name }) => name);
        const pass = { to, names, reply: (...replies: Reply[]) => onReplies(replies), isStopped: false };
        passes.push(pass);
        return () => Object.assign(pass, { isStopped: true });
      },
    },
  });
  const tasks: Tasks = new Tasks(context, forwarder);
  const begin = (name: string) => tasks.write(name, proposal('v'), (result) => results.set(name, result));
  const write = async (...names: string[]) => {
    for (const name of names) begin(name);
    await settled();
  };
  const pass = (forMs: number) => clock.pass(forMs);
  const decide = (name: string) => tasks.onDecided(name, DECISION);
  return { store, stored, tasks, own, recorded, passes, results, fastProposers, proposer, begin, write, pass, decide };
}

describe("a write goes to the member's own proposer", () => {
  test('if it knows no fast proposer, fast-proposes itself, or writes a register of the system', async () => {
    const { own, passes, fastProposers, proposer, write } = world();
    await write('_retired.1');
    proposer.isFastPath = true;
    await write('a');
    proposer.isFastPath = false;
    fastProposers.fastProposer = undefined;
    await write('b');
    expect([own, passes]).toEqual([['open _retired.1', 'open a', 'open b'], []]);
  });

  test.each(['the opener is lost', 'the store is sealed'])('if %s while it waits', async (what) => {
    const { store, own, passes, fastProposers, begin, write } = world();
    begin('a');
    if (what === 'the opener is lost') fastProposers.fastProposer = undefined;
    else void store.seal();
    await write();
    expect([own, passes]).toEqual([['propose a'], []]);
  });
});

test('a decision in the store answers a write, and a vote there does not', async () => {
  const { stored, passes, results, own, write } = world();
  stored.set('a', { promised: DECISION.ballot, accepted: DECISION, decided: true });
  stored.set('b', { promised: DECISION.ballot, accepted: DECISION, decided: false });
  await write('a');
  expect([[...results], passes, own]).toEqual([[['a', { type: 'decided', decision: DECISION }]], [], []]);
  await write('b');
  expect(passes).toMatchObject([{ to: 'n1', names: ['b'] }]);
});

test('a write whose writer has left is not passed', async () => {
  const { tasks, passes, begin, write } = world();
  begin('a');
  tasks.handBack();
  await write('b');
  expect(passes).toMatchObject([{ names: ['b'] }]);
});

test('a passed write counts as proposed, so it is never refused', async () => {
  const { results, write, pass } = world({ operationTimeoutMs: 100 });
  await write('a');
  await pass(200);
  expect(results.get('a')).toEqual({ type: 'timeout', isProposed: true });
});

test('a pass ends when its writes are decided, without an answer of the fast proposer', async () => {
  const { passes, own, write, pass, decide } = world();
  await write('a', 'b');
  decide('a');
  expect(passes).toMatchObject([{ names: ['a', 'b'], isStopped: false }]);
  decide('b');
  await pass(2 * phaseTimeoutMs);
  expect([passes[0]?.isStopped, own]).toEqual([true, []]);
});

test("the fast proposer's decisions are learned and saved, and what it declines is proposed", async () => {
  const { passes, results, recorded, own, write } = world();
  await write('a', 'b');
  passes[0]?.reply({ type: 'decided', name: 'a', decision: DECISION }, { type: 'retired', name: 'b' });
  await write();
  expect([[...results.keys()], recorded, own]).toEqual([
    ['a'],
    [{ type: 'decide', name: 'a', decision: DECISION }],
    [],
  ]);
  passes[0]?.reply();
  await write();
  expect(own).toEqual(['without n1', 'propose b']);
});

describe('after a phase timeout', () => {
  test('the writes of a silent fast proposer are proposed', async () => {
    const { own, write, pass } = world();
    await write('a');
    await pass(phaseTimeoutMs - 1);
    expect(own).toEqual([]);
    await pass(1);
    expect(own).toEqual(['without n1', 'propose a']);
  });

  test('those of a busy one wait, while it decides earlier passes', async () => {
    const { own, write, pass, decide } = world();
    await write('b');
    await write('a');
    await pass(phaseTimeoutMs / 2);
    decide('b');
    await pass(phaseTimeoutMs / 2);
    expect(own).toEqual([]);
    await pass(phaseTimeoutMs);
    expect(own).toEqual(['without n1', 'propose a']);
  });

  test('a pass that later ones have overtaken was lost, and the fast proposer is kept', async () => {
    const { own, write, pass, decide } = world();
    await write('a');
    await write('b');
    await pass(phaseTimeoutMs / 2);
    decide('b');
    await pass(phaseTimeoutMs / 2);
    expect(own).toEqual(['propose a']);
  });

  test('neither retries nor other decisions make a pass outlast the timeout of an operation', async () => {
    const { own, write, pass, decide } = world({ operationTimeoutMs: 2 * phaseTimeoutMs });
    const others = ['b', 'c', 'd', 'e'];
    await write('a', ...others);
    for (const other of others) {
      decide(other);
      await write('a');
      await pass(phaseTimeoutMs / 2);
    }
    expect(own).toEqual(['propose a']);
  });

  test('a fast proposer is given up if its writes time out first, as between very distant regions', async () => {
    const { own, write, pass } = world({ operationTimeoutMs: phaseTimeoutMs / 2 });
    await write('a');
    await pass(phaseTimeoutMs);
    expect(own).toEqual(['without n1']);
  });

  test('writes that have timed out do not make a fast proposer look busy', async () => {
    const { own, results, write, pass, decide } = world({ operationTimeoutMs: 1.5 * phaseTimeoutMs });
    await write('a', 'b');
    await pass(phaseTimeoutMs / 2);
    decide('b');
    await pass(phaseTimeoutMs / 4);
    await write('c');
    await pass(phaseTimeoutMs);
    expect([results.get('a')?.type, own]).toEqual(['timeout', ['without n1', 'without n1', 'propose c']]);
  });
});
