import { expect, test, vi } from 'vitest';
import { DEFAULT_SETTINGS } from '../../../../src/common/settings.ts';
import { Acceptor } from '../../../../src/node/roles/acceptor/acceptor.ts';
import { DecisionCache } from '../../../../src/node/roles/decision-cache.ts';
import { Learner } from '../../../../src/node/roles/learner.ts';
import { encodeEntry } from '../../../../src/protocol/retirement-log.ts';
import { contextOf, live } from '../../../support/member/context.ts';
import { DECISION } from '../../../support/member/test-store.ts';
import { accept, prepare, settle, world } from './acceptor-world.ts';

test('decisions that find the inbox full are taken later, and once', async () => {
  const { acceptor, clock, saves, send } = world({ queueMax: 1 });
  send(prepare('a'));
  send(prepare('b'));
  void acceptor.take([{ type: 'decide', name: 'c', decision: DECISION }]);
  for (const at of [0, 1, 2]) {
    saves[at]?.finish();
    await clock.pass(DEFAULT_SETTINGS.newsDelayMs);
  }
  expect([saves.map(({ changes }) => changes.map(({ name }) => name)), clock.timers]).toEqual([
    [['a'], ['b'], ['c']],
    0,
  ]);
});

test('the member hears of each save that applies a rule of retirement, and of no other', async () => {
  const { context } = contextOf();
  const onRetired = vi.fn();
  const acceptor = new Acceptor(context, new Learner(context, new DecisionCache(1_000)), onRetired);
  live(context, acceptor.child);
  const decision = { ...DECISION, proposal: { opId: 'op', value: encodeEntry([{ kind: 'name', name: 'gone' }]) } };
  await acceptor.take([{ type: 'decide', name: 'a', decision }]);
  expect(onRetired).not.toHaveBeenCalled();
  await acceptor.take([{ type: 'decide', name: '_retired.1', decision }]);
  expect(onRetired).toHaveBeenCalledOnce();
});

test('an error while a reply is delivered silences the acceptor', async () => {
  const { acceptor, saves, state, failures } = world();
  const error = new Error('An invariant broke.');
  const respond = () => {
    throw error;
  };
  acceptor.ask({ from: 'n2', requests: [accept('a')], respond });
  saves[0]?.finish();
  await settle();
  expect([state(), failures]).toEqual(['failed', [error]]);
});
