import { describe, expect, test } from 'vitest';
import { settled } from '../../../support/member/manual-clock.ts';
import { world } from './proposer-world.ts';

test('registers of the system take both phases, even at the home', async () => {
  const { task, fastPropose, fastAccepted, prepared } = world();
  await fastPropose(task('_epoch.1'), task('_retired.1'));
  expect([fastAccepted(), prepared()]).toEqual([[], ['_epoch.1', '_retired.1']]);
});

test('a name that was retired during the load is not fast-proposed: its register may be erased', async () => {
  const { proposer, store, task, loads, fastAccepted, prepared, wentOn } = world();
  proposer.fastPropose(task('a'));
  await settled();
  store.retired.apply([{ kind: 'name', name: 'a' }]);
  loads[0]?.finish();
  await settled();
  expect([fastAccepted(), prepared(), wentOn]).toEqual([[], [], [{ phase: 'retired', name: 'a' }]]);
});

describe('a sealed member', () => {
  test('proposes registers of epochs only', async () => {
    const { proposer, store, task, fastPropose, loads, prepared } = world();
    await store.seal();
    proposer.propose(task('a'));
    await fastPropose(task('b'), task('_epoch.1'));
    expect([loads, prepared()]).toEqual([[], ['_epoch.1']]);
  });

  test('fast-proposes nothing that it had begun to load', async () => {
    const { proposer, store, task, loads, fastAccepted, failures } = world();
    proposer.fastPropose(task('a'));
    await settled();
    await store.seal();
    loads[0]?.finish();
    await settled();
    expect([fastAccepted(), failures]).toEqual([[], []]);
  });
});

test('a proposer that has stopped neither fast-proposes nor starts a round', async () => {
  const { proposer, task, fastPropose, fastAccepted, prepared } = world();
  proposer.stop();
  await fastPropose(task('a'));
  proposer.startFastPath({ round: 1, member: 'n1', incarnation: 1 });
  await fastPropose(task('b'));
  expect([fastAccepted(), prepared()]).toEqual([[], []]);
});
