import { describe, expect, test } from 'vitest';
import { settled } from '../../../support/member/manual-clock.ts';
import { world } from './proposer-world.ts';

test('registers of the system take both phases, even at the home', async () => {
  const { task, open, opened, prepared } = world();
  await open(task('_epoch.1'), task('_retired.1'));
  expect([opened(), prepared()]).toEqual([[], ['_epoch.1', '_retired.1']]);
});

test('a name that was retired during the load is not opened: its register may be erased', async () => {
  const { proposer, store, task, loads, opened, prepared, wentOn } = world();
  proposer.open(task('a'));
  await settled();
  store.retired.apply([{ kind: 'name', name: 'a' }]);
  loads[0]?.finish();
  await settled();
  expect([opened(), prepared(), wentOn]).toEqual([[], [], [{ phase: 'retired', name: 'a' }]]);
});

describe('a sealed member', () => {
  test('proposes registers of epochs only', async () => {
    const { proposer, store, task, open, loads, prepared } = world();
    await store.seal();
    proposer.propose(task('a'));
    await open(task('b'), task('_epoch.1'));
    expect([loads, prepared()]).toEqual([[], ['_epoch.1']]);
  });

  test('opens nothing that it had begun to load', async () => {
    const { proposer, store, task, loads, opened, failures } = world();
    proposer.open(task('a'));
    await settled();
    await store.seal();
    loads[0]?.finish();
    await settled();
    expect([opened(), failures]).toEqual([[], []]);
  });
});

test('a proposer that has stopped neither opens nor starts a round', async () => {
  const { proposer, task, open, opened, prepared } = world();
  proposer.stop();
  await open(task('a'));
  proposer.openAt({ round: 1, member: 'n1', incarnation: 1 });
  await open(task('b'));
  expect([opened(), prepared()]).toEqual([[], []]);
});
