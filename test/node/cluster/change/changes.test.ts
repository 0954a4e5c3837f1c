import { describe, expect, test } from 'vitest';
import { decodeChoice } from '../../../../src/common/formats/epoch.ts';
import { registerOfEpoch } from '../../../../src/protocol/register.ts';
import { Changes } from './changes-world.ts';

/** 1 Mbit/s. */
const SLOW_BYTES_PER_MS = 125;

async function choiceOf(world: Changes, member: string, epoch = 1) {
  const name = registerOfEpoch(epoch);
  const { accepted } = (await world.host(member).store.load([name])).get(name) ?? {};
  if (!accepted) throw new Error(`${member} has no vote on epoch ${epoch}.`);
  return decodeChoice(accepted.proposal.value);
}

/** Three members. n3 has missed some registers and the change to epoch 1, and is down. */
async function withOneLeftBehind(count: number, bytes: number) {
  const world = await Changes.start(3);
  world.kill('n3');
  const names = await world.fill('n1', count, bytes);
  world.change('n1', { home: 'n2' });
  await world.until(() => world.host('n1').servesIn === 1 && world.host('n2').servesIn === 1);
  return { world, names, n3: world.host('n3') };
}

describe('a member that has missed an epoch', () => {
  test.each(['n1', 'n2'])('turns to the other member when %s dies while it copies', async (dying) => {
    const { world, names, n3 } = await withOneLeftBehind(300, 1_000);
    const other = dying === 'n1' ? 'n2' : 'n1';
    n3.bytesPerMs = SLOW_BYTES_PER_MS;
    world.loses = (from, to) => from === other && to === 'n3';
    world.run('n3');
    await world.until(() => n3.store.registers >= 100);
    world.kill(dying);
    world.loses = () => false;
    await world.until(() => n3.servesIn === 1, 10_000);
    expect(await world.lacking('n3', names)).toEqual([]);
    expect(n3.troubles.join('\n')).toContain(`copies from ${dying} to enter epoch 1`);
    const write = world.write(other, 'after');
    await world.until(() => write.result !== undefined);
    expect(write.result?.outcome).toBe('won');
  });

  test('turns to the other member when one answers heartbeats and no pulls', async () => {
    const { world, n3 } = await withOneLeftBehind(10, 1);
    world.loses = (from, _, { type }) => from === 'n1' && type === 'pulled';
    world.run('n3');
    await world.until(() => n3.servesIn === 1, 3_000);
    expect(n3.troubles.join('\n')).toContain('n1 does not answer');
  });

  test.each([
    { over: 'a link of 1 Mbit/s', count: 300, bytes: 1_000, bytesPerMs: SLOW_BYTES_PER_MS, isEarlier: false },
    { over: 'a link of 100 kbit/s', count: 100, bytes: 1_000, bytesPerMs: 12, isEarlier: false },
    {
      over: 'a link too slow for one value',
      count: 3,
      bytes: 400_000,
      bytesPerMs: SLOW_BYTES_PER_MS,
      isEarlier: false,
    },
    { over: 'a slow link from an earlier release', count: 10, bytes: 60_000, bytesPerMs: 100, isEarlier: true },
  ])('copies over $over', async ({ count, bytes, bytesPerMs, isEarlier }) => {
    const { world, names, n3 } = await withOneLeftBehind(count, bytes);
    n3.bytesPerMs = bytesPerMs;
    world.answersAsEarlier = isEarlier;
    world.run('n3');
    // Pages that are repeated before the first one is measured take the link too.
    const times = bytes > 1_000 ? 10 : 1.5;
    await world.until(() => n3.servesIn === 1, 1_000 + (times * count * bytes) / bytesPerMs, 100);
    expect(await world.lacking('n3', names)).toEqual([]);
  });

  test.each([false, true])('drops a vote that nobody collected (earlier release: %s)', async (isEarlier) => {
    const world = await Changes.start(3);
    await world.fill('n1', 20);
    world.loses = (from) => from === 'n1';
    world.write('n1', 'stray');
    await world.until(() => world.host('n1').store.registers === 21);
    world.kill('n1');
    world.loses = () => false;
    world.change('n2', { home: 'n2' });
    await world.until(() => world.host('n2').servesIn === 1);
    world.answersAsEarlier = isEarlier;
    world.run('n1');
    await world.until(() => world.host('n1').servesIn === 1);
    expect((await world.host('n1').store.load(['stray'])).get('stray')?.accepted).toBeNull();
  });

  test('reads what it missed, and not what is stored', async () => {
    const world = await Changes.start(3);
    await world.fill('n1', 500);
    world.kill('n3');
    const missed = await world.fill('n1', 1);
    world.change('n1', { home: 'n2' });
    await world.until(() => world.host('n2').servesIn === 1);
    await world.clock.pass(5_000);
    const commitsRead = () => ['n1', 'n2', 'n3'].reduce((sum, member) => sum + world.host(member).commitsRead, 0);
    const before = commitsRead();
    world.run('n3');
    await world.until(() => world.host('n3').store.identity.epoch === 1, 1_000, 1);
    expect(world.host('n3').store.commits).toBeGreaterThanOrEqual(50);
    expect(commitsRead() - before).toBeLessThan(10);
    expect(await world.lacking('n3', missed)).toEqual([]);
  });
});

describe('the end of an epoch', () => {
  /** The last member serves, and lacks 300 KB that it does not get for now. */
  async function withLaggard(members: number) {
    const world = await Changes.start(members);
    const laggard = `n${members}`;
    world.kill(laggard);
    const names = await world.fill('n1', 300, 1_000);
    world.loses = (_, to, { type }) => to === laggard && type === 'pulled';
    world.run(laggard);
    await world.until(() => world.host(laggard).servesIn === 0);
    return { world, names, laggard: world.host(laggard) };
  }

  test('does not wait for one of five members that is far behind', async () => {
    const { world, names, laggard } = await withLaggard(5);
    world.change('n1', { home: 'n2' });
    await world.until(() => world.host('n2').servesIn === 1, 500);
    const { seals, transferredState, journals } = await choiceOf(world, 'n2');
    expect(seals).toHaveLength(4);
    expect(transferredState).toEqual([]);
    expect(journals.map(({ member }) => member)).not.toContain('n5');
    world.loses = () => false;
    await world.until(() => laggard.servesIn === 1);
    expect(await world.lacking('n5', names)).toEqual([]);
  });

  test('lets a lagging member that it needs copy, and journals nothing twice', async () => {
    const { world, names, laggard } = await withLaggard(3);
    world.change('n1', { home: 'n2' });
    await world.until(() => laggard.store.isSealed, 100, 1);
    world.kill('n1');
    laggard.bytesPerMs = 50;
    world.loses = () => false;
    await world.until(() => laggard.servesIn === 1 && world.host('n2').servesIn === 1, 20_000);
    expect((await choiceOf(world, 'n2')).transferredState).toEqual([]);
    expect(await world.lacking('n3', names)).toEqual([]);
  });

  test('carries over what a needed member lacks, if that one cannot copy', async () => {
    const { world, names, laggard } = await withLaggard(3);
    world.kill('n1');
    world.change('n2', { home: 'n2' });
    await world.until(() => laggard.servesIn === 1, 6_000);
    expect(await world.lacking('n3', names)).toEqual([]);
    expect(world.host('n2').troubles.join('\n')).toContain('waits for n3 to copy');
  });

  test('leaves out a member that seals and then answers no pull', async () => {
    const world = await Changes.start(3);
    await world.fill('n1', 10);
    world.loses = (from, _, { type }) => from === 'n3' && type === 'pulled';
    world.change('n1', { home: 'n2' });
    await world.until(() => world.host('n2').servesIn === 1, 1_900);
    expect((await choiceOf(world, 'n2')).seals).toHaveLength(2);
  });

  test('keeps the present members when too few of the next ones answer', async () => {
    const world = await Changes.start(3);
    const { store } = await world.addLearner('n4');
    world.kill('n2');
    world.change('n1', { remove: ['n3'], add: [{ member: 'n4', storeId: store.identity.storeId }] });
    await world.until(() => world.host('n1').servesIn === 1, 3_000);
    expect(world.host('n1').store.identity.members).toEqual(['n1', 'n2', 'n3']);
    expect(world.host('n1').troubles.join('\n')).toContain('no answer from: n2');
  });

  test('logs whose seals it waits for', async () => {
    const world = await Changes.start(3);
    world.change('n1', { home: 'n2' });
    world.kill('n2');
    world.kill('n3');
    await world.clock.pass(3_000);
    expect(world.host('n1').troubles).toEqual([expect.stringContaining('waits for n2, n3 to answer')]);
  });
});

describe('a process that is asked to stop during a change of members', () => {
  const moments = Array.from({ length: 16 }, (_, at) => at);

  test.each(moments)('stops, and answers the writes that waited (drained after %i ms)', async (afterMs) => {
    const world = await Changes.start(3);
    const n1 = world.host('n1');
    world.change('n1', {});
    await world.until(() => n1.store.isSealed, 100, 1);
    const write = world.write('n1', 'waiting');
    await world.clock.pass(afterMs);
    let isDone = false;
    const before = n1.events.length;
    void world
      .process('n1')
      .drain()
      .then(() => {
        isDone = true;
      });
    await world.until(() => isDone, 2_000);
    // A sealed member proposes nothing, so the write is not in doubt.
    expect(['won', 'refused']).toContain(write.result?.outcome);
    expect(n1.events.slice(before)).not.toContainEqual({ type: 'state', state: 'serving' });
    expect(world.process('n1').state).toBe('stopped');
  });

  test('does not take the writes in the next epoch once it has handed them over', async () => {
    const world = await Changes.start(3);
    world.change('n1', {});
    void world.process('n1').handOverWrites();
    await world.until(() => world.host('n1').servesIn === 1);
    await world.clock.pass(1_000);
    expect(['n1', 'n2', 'n3'].filter((member) => world.process(member).status().takesWrites)).toEqual(['n2']);
  });
});

describe('how far a member is behind', () => {
  test('is unknown to a learner that has stopped hearing the members', async () => {
    const world = await Changes.start(3);
    await world.fill('n1', 200, 1_000);
    const learner = await world.addLearner('n4');
    learner.bytesPerMs = SLOW_BYTES_PER_MS;
    const process = world.run('n4');
    await world.until(() => learner.store.registers > 0);
    world.loses = (_, to) => to === 'n4';
    await world.clock.pass(6_000);
    expect(process.status().behindMs).toBeNull();
    world.loses = (from, to) => from === 'n1' && to === 'n4';
    await world.until(() => process.status().behindMs !== null);
    expect(learner.store.registers).toBe(200);
  });

  test('is unknown to a voter that hears no majority', async () => {
    const world = await Changes.start(3);
    await world.fill('n1', 1);
    expect(world.process('n3').status().behindMs).not.toBeNull();
    world.loses = (_, to) => to === 'n3';
    await world.clock.pass(6_000);
    expect(world.process('n3').status().behindMs).toBeNull();
  });

  test('has no figure for a peer that never said where its journal ends', async () => {
    const world = new Changes(3);
    world.loses = (from, _, { type }) => from === 'n2' && type === 'pulled';
    for (const member of ['n1', 'n2', 'n3']) world.run(member);
    await world.clock.pass(6_000);
    expect(
      world
        .process('n3')
        .load()
        .behind.map(({ member }) => member),
    ).toEqual(['n1']);
  });
});
