import { describe, expect, test } from 'vitest';
import type { ReadResult } from '../../../../src/common/contract/outcomes.ts';
import { DEFAULT_SETTINGS } from '../../../../src/common/settings.ts';
import { UNTOUCHED } from '../../../../src/protocol/register.ts';
import { Changes } from './changes-world.ts';

/** 1 Mbit/s. */
const SLOW_BYTES_PER_MS = 125;

const takersOf = (world: Changes, members = ['n1', 'n2', 'n3']) =>
  members.filter((member) => world.host(member).takesWrites);

describe('a member that serves, and is far behind when the members change', () => {
  const MEMBERS = ['n1', 'n2', 'n3', 'n4', 'n5'];

  async function withOneCopying() {
    const world = await Changes.start(5);
    const n5 = world.host('n5');
    world.kill('n5');
    const names = await world.fill('n1', 100, 10_000);
    n5.bytesPerMs = SLOW_BYTES_PER_MS;
    world.run('n5');
    await world.until(() => n5.servesIn === 0);
    world.change('n1', {});
    await world.until(() => n5.store.isSealed);
    return { world, n5, lacked: names.at(-1) ?? '' };
  }

  test('takes no reads and no writes while it copies, and takes reads again afterwards', async () => {
    const { world, n5 } = await withOneCopying();
    await world.until(() => world.host('n1').servesIn === 1);
    await world.clock.pass(2_000);
    expect(n5.servesIn).toBe(0);
    expect(n5.takesReads).toBe(false);
    expect(takersOf(world, MEMBERS)).toEqual(['n1']);
    await world.until(() => n5.servesIn === 1);
    expect(n5.takesReads).toBe(true);
  });

  test('gets the reads answered that it has received already', async () => {
    const { world, n5, lacked } = await withOneCopying();
    await world.until(() => world.host('n1').servesIn === 1);
    const results: ReadResult[] = [];
    for (const name of [lacked, 'never-written']) world.process('n5').read(name, (result) => results.push(result));
    await world.until(() => results.length === 2);
    expect(results.map(({ outcome }) => outcome).sort()).toEqual(['decided', 'empty']);
    expect(n5.servesIn).toBe(0);
  });

  test('takes requests again if no member of the later epoch answers any more', async () => {
    const { world, n5 } = await withOneCopying();
    await world.until(() => !n5.takesReads);
    for (const member of MEMBERS.slice(0, 4)) world.kill(member);
    await world.until(() => n5.takesReads && n5.takesWrites);
    expect(n5.servesIn).toBe(0);
  });
});

describe('a home that returns', () => {
  async function withActingLeader(count: number, bytes: number) {
    const world = await Changes.start(3);
    world.kill('n1');
    await world.until(() => world.host('n2').takesWrites);
    const names = await world.fill('n2', count, bytes);
    return { world, names, n1: world.host('n1') };
  }

  test('takes the writes as soon as it serves, if it lacks little', async () => {
    const { world, n1 } = await withActingLeader(20, 1_000);
    world.run('n1');
    await world.until(() => n1.servesIn === 0, 5_000, 5);
    expect(n1.takesWrites).toBe(true);
    expect(n1.troubles).toEqual([]);
  });

  test('votes at once when it is far behind, and takes the writes when it has caught up', async () => {
    const { world, names, n1 } = await withActingLeader(400, 1);
    world.loses = (from, _, message) => from === 'n1' && message.type === 'pull' && message.names !== undefined;
    world.run('n1');
    await world.until(() => n1.servesIn === 0);
    world.kill('n3');
    await world.clock.pass(5_000);
    expect(takersOf(world)).toEqual(['n2']);
    expect(n1.troubles.join()).toContain('until it has caught up');
    const write = world.write('n2', 'with-its-vote');
    await world.until(() => write.result?.outcome === 'won', 1_000);
    world.loses = () => false;
    await world.until(() => takersOf(world).join() === 'n1');
    expect((await world.lacking('n1', names)).length).toBeLessThanOrEqual(256);
  });

  test.each([false, true])('leaves the writes while its link is slow (another epoch: %s)', async (hasChanged) => {
    const { world, names, n1 } = await withActingLeader(40, 10_000);
    if (hasChanged) world.change('n2', {});
    await world.clock.pass(1_000);
    n1.bytesPerMs = SLOW_BYTES_PER_MS;
    const before = n1.events.length;
    world.run('n1');
    await world.clock.pass(30_000);
    expect(await world.lacking('n1', names)).toEqual([]);
    expect(n1.events.slice(before).filter(({ type }) => type === 'charge')).toEqual([]);
    expect(takersOf(world)).toEqual(['n2']);
    n1.bytesPerMs = Number.POSITIVE_INFINITY;
    await world.until(() => takersOf(world).join() === 'n1', 10_000);
  });

  test('takes the writes even on a slow link once nobody else does', async () => {
    const { world, n1 } = await withActingLeader(40, 10_000);
    n1.bytesPerMs = SLOW_BYTES_PER_MS;
    world.run('n1');
    await world.until(() => n1.servesIn === 0);
    expect(n1.takesWrites).toBe(false);
    for (const member of ['n2', 'n3']) world.kill(member);
    await world.until(() => n1.takesWrites, DEFAULT_SETTINGS.peerSilentMs + 1_000);
  });
});

describe('after a write that one member voted for, and nobody finished', () => {
  /** n3 holds the vote. Reads find the register empty at the other two, so none finishes it. */
  async function withAbandonedWrite() {
    const world = await Changes.start(3);
    const ballot = { round: 7, member: 'n3', incarnation: 1 };
    const accepted = { ballot, proposal: { opId: 'abandoned', value: new Uint8Array(1) } };
    const after = { promised: ballot, accepted, decided: false };
    await world.host('n3').store.save([{ name: 'abandoned', before: UNTOUCHED, after }]);
    await world.fill('n1', 300);
    return world;
  }

  test('a restart does not read the later commits again', async () => {
    const world = await withAbandonedWrite();
    const n3 = world.host('n3');
    world.kill('n2');
    n3.commitsRead = 0;
    world.run('n2');
    await world.until(() => typeof world.process('n2').status().behindMs === 'number');
    expect(n3.commitsRead).toBeLessThan(5);
    expect(world.host('n2').store.followed.get('n3')?.further?.undecided).toEqual(['abandoned']);
  });

  test('its voter enters a later epoch without reading them, and drops the vote', async () => {
    const world = await withAbandonedWrite();
    const n3 = world.host('n3');
    world.kill('n3');
    world.change('n1', {});
    await world.until(() => world.host('n1').servesIn === 1 && world.host('n2').servesIn === 1);
    n3.commitsRead = 0;
    world.run('n3');
    await world.until(() => n3.store.identity.epoch === 1, 5_000, 1);
    expect(n3.commitsRead).toBeLessThan(5);
    expect((await n3.store.load(['abandoned'])).get('abandoned')?.accepted).toBeNull();
  });
});
