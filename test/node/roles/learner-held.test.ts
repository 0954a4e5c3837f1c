import { describe, expect, test } from 'vitest';
import { DecisionCache } from '../../../src/node/roles/decision-cache.ts';
import { Learner } from '../../../src/node/roles/learner.ts';
import { seriesOf } from '../../../src/protocol/learner.ts';
import type { FastAccept, Reply } from '../../../src/protocol/messages.ts';
import { registerOfEpoch } from '../../../src/protocol/register.ts';
import { contextOf } from '../../support/member/context.ts';
import { VOTED } from '../../support/member/test-store.ts';
import { ballotOf, decide, NAME, proposal } from '../../support/paxos.ts';

const FLOOR = ballotOf(2, 'n2');
const writes = ['a', 'b'].map((name) => ({ name, proposal: proposal('v') }));
const FAST_ACCEPT: FastAccept = { ballot: FLOOR, number: 1, writes, chosen: [] };
const NOTICE: FastAccept = { ...FAST_ACCEPT, writes: [], chosen: [1] };

function world() {
  const { context, store } = contextOf();
  for (const { name } of writes) store.registersHeld.set(name, VOTED);
  const decisions = new DecisionCache(10_000);
  const learned: string[] = [];
  const ofEpochs: string[] = [];
  const learner = new Learner(context, decisions);
  learner.deliverTo({
    tasks: { onDecided: (name) => learned.push(name) },
    reconfiguration: { onDecided: (name) => ofEpochs.push(name) },
  });
  learner.onFastAccept(FAST_ACCEPT);
  return { store, decisions, learner, learned, ofEpochs };
}

describe.each<[string, (learner: Learner, replies: readonly Reply[]) => unknown]>([
  [
    'saves it and then hears that it was chosen',
    (one, replies) => [one.onSaved(FAST_ACCEPT, replies), one.onChosenNotice(NOTICE)],
  ],
  [
    'hears that it was chosen and then saves it',
    (one, replies) => [one.onChosenNotice(NOTICE), one.onSaved(FAST_ACCEPT, replies)],
  ],
  [
    'saves it and gets it chosen itself',
    (one, replies) => [one.onSaved(FAST_ACCEPT, replies), one.onOwnChosen(FAST_ACCEPT)],
  ],
])('a member holds a fast accept if it %s', (_, learn) => {
  test.each([
    ['having accepted every write', ['a', 'b'], true],
    ['but not if it has rejected a write', ['a'], false],
  ])('%s', (_, names, isHeld) => {
    const { store, learner } = world();
    learn(
      learner,
      names.map((name) => ({ type: 'accepted', name, ballot: FLOOR })),
    );
    expect([learner.held.has(seriesOf(FLOOR), 1, 1), store.noted]).toEqual([isHeld, names]);
  });
});

test('a decision that contradicts a known one stops the member before anybody is told', () => {
  const { decisions, learner, learned } = world();
  decisions.add(NAME, decide('1/n1/1', 'v').decision);
  learner.learn([decide('2/n2/1', 'v')]);
  expect(() => learner.learn([decide('2/n2/1', 'w')])).toThrow('decided twice');
  expect(learned).toEqual([NAME]);
});

test('tasks get every decision, and a change of members only those of epochs', () => {
  const { learner, learned, ofEpochs } = world();
  const epoch = registerOfEpoch(1);
  learner.learn([decide('1/n1/1', 'v'), { ...decide('1/n1/1', 'v'), name: epoch }]);
  expect([learned, ofEpochs]).toEqual([[NAME, epoch], [epoch]]);
});

test('a forwarder holds a fast accept once it has counted a quorum that includes its own saved vote', () => {
  const { learner, learned } = world();
  const fastAccepted = { number: 1, refusals: [] };
  learner.onSaved(
    FAST_ACCEPT,
    writes.map(({ name }) => ({ type: 'accepted', name, ballot: FLOOR })),
  );
  learner.onVote(FLOOR, 'n1', fastAccepted);
  expect(learned).toEqual([]);
  learner.onVote(FLOOR, 'n2', fastAccepted);
  expect([learned, learner.held.has(seriesOf(FLOOR), 1, 1)]).toEqual([['a', 'b'], true]);
});
