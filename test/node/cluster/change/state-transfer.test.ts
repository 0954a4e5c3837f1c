import { describe, expect, test } from 'vitest';
import { UNTOUCHED } from '../../../../src/protocol/register.ts';
import { accepted, state } from '../../../support/paxos.ts';
import { Changes } from './changes-world.ts';

const voteOn = async (world: Changes, member: string, name: string) =>
  (await world.host(member).store.load([name])).get(name)?.accepted ?? null;

describe('a learner that has adopted a lone vote, and was killed before it entered the epoch', () => {
  /** n4 is the home of epoch 1, and votes alone for `a`. The learner n5 adopts that vote. Then both are killed. */
  async function withInterruptedCopy(answersWhenAdded: boolean) {
    const world = await Changes.start(4);
    const { store } = await world.addLearner('n5');
    const n5 = { member: 'n5', storeId: store.identity.storeId };
    world.run('n5');
    await world.fill('n1', 20);
    world.loses = (_, to, { type }) => to === 'n5' && !(answersWhenAdded && type === 'pull');
    world.change('n1', { add: [n5], home: 'n4' });
    await world.until(() => ['n1', 'n2', 'n3', 'n4'].every((member) => world.host(member).servesIn === 1));
    world.loses = (from, to, message) => {
      if (to === 'n5') return from !== 'n4';
      if (from === 'n5') return message.type === 'pull' && message.names?.includes('_epoch.1') === true;
      return from === 'n4';
    };
    world.write('n4', 'a');
    await world.until(() => store.registersHeld.has('a'));
    for (const member of ['n4', 'n5']) world.kill(member);
    world.loses = () => false;
    expect(store.identity.epoch).toBe(-1);
    return { world, n5 };
  }

  const untilEpoch = (world: Changes, epoch: number, ...members: string[]) =>
    world.until(() => members.every((member) => world.host(member).servesIn === epoch));

  test.each([true, false])('drops it when it enters a later epoch (it answered when added: %s)', async (answers) => {
    const { world } = await withInterruptedCopy(answers);
    world.change('n1', { home: 'n1' });
    await untilEpoch(world, 2, 'n1', 'n2', 'n3');
    world.run('n5');
    await untilEpoch(world, 2, 'n5');
    expect(await voteOn(world, 'n5', 'a')).toBeNull();
  });

  test('drops it when it is removed, and added again', async () => {
    const { world, n5 } = await withInterruptedCopy(true);
    world.change('n1', { home: 'n1', remove: ['n5'] });
    await untilEpoch(world, 2, 'n1', 'n2', 'n3');
    world.run('n5');
    await world.clock.pass(5_000);
    world.change('n1', { add: [n5] });
    await untilEpoch(world, 3, 'n5');
    expect(await voteOn(world, 'n5', 'a')).toBeNull();
  });
});

test('a store replaces more votes than fit into one step', async () => {
  const world = await Changes.start(3);
  world.kill('n3');
  const { store } = world.host('n3');
  const after = state('7/n3/1', accepted('7/n3/1', 'lone'));
  await store.save(Array.from({ length: 2_500 }, (_, at) => ({ name: `lone.${at}`, before: UNTOUCHED, after })));
  world.change('n1', {});
  await world.until(() => world.host('n1').servesIn === 1);
  expect(await store.listUndecided()).toHaveLength(2_500);
  world.run('n3');
  await world.until(() => store.identity.epoch === 1);
  expect(await store.listUndecided()).toEqual([]);
});
