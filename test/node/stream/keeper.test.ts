import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { DEFAULT_SETTINGS } from '../../../src/common/settings.ts';
import { Lifetime } from '../../../src/common/timing/lifetime.ts';
import { JournalPages } from '../../../src/node/follow/journal-pages.ts';
import { ReadWindow } from '../../../src/node/follow/read-window.ts';
import type { Source } from '../../../src/node/follow/source.ts';
import { StreamKeeper } from '../../../src/node/stream/keeper.ts';
import type { StreamPosition } from '../../../src/node/stream/position.ts';
import type { Decision } from '../../../src/protocol/register.ts';
import { encodeEntry } from '../../../src/protocol/retirement-log.ts';
import { MemoryStore } from '../../../src/testing/memory-store.ts';
import { ManualClock } from '../../support/member/manual-clock.ts';
import { processOf } from '../../support/member/process.ts';
import { FakeStream, HOLE } from './fake-stream.ts';

const MINUTE_MS = 60_000;
/** Stands for a lost message that JetStream still counts. */
const GARBLED = '(garbled)';
const decisionOf = (bytes: number): Decision => ({
  ballot: { round: 0, member: 'n1', incarnation: 1 },
  proposal: { opId: 'op', value: new Uint8Array(bytes) },
});

/** A home that writes, and the keeper of its stream, which can be started again. */
class World {
  readonly clock = new ManualClock();
  readonly store = new MemoryStore('n1', ['n1']);
  readonly stream = new FakeStream();
  readonly decided = new Map<string, Decision>();
  position: StreamPosition | undefined;
  /** Time that has passed for the keeper without its timers running. */
  skippedMs = 0;
  hasQuorum = true;
  lifetime = new Lifetime(this.clock, () => undefined);
  keeper: StreamKeeper | undefined;

  readonly source: Source = (pull, filter) => {
    const transport = { payloadBytesMax: 1_048_576 };
    const context = { store: this.store, transport, credentials: () => processOf('n1'), fail: () => undefined };
    const journalEnd = { commit: this.store.commits, openingsAfter: 0, incarnation: 0, opening: 0 };
    return new JournalPages(context, { journalEnd }).read(pull, filter);
  };

  reconnect(): void {
    this.keeper?.onReconnect();
  }

  start(isHome = true): void {
    this.lifetime.end();
    this.lifetime = new Lifetime(this.clock, () => undefined);
    const positions = {
      read: async () => this.position,
      write: async (position: StreamPosition) => {
        this.position = position;
      },
    };
    const read: ConstructorParameters<typeof StreamKeeper>[0]['read'] = (name, done) => {
      const decision = this.decided.get(name);
      if (!this.hasQuorum) done(undefined);
      else done(decision === undefined ? { outcome: 'empty' } : { outcome: 'decided', decision });
    };
    const { store, source, stream, lifetime } = this;
    const clock = {
      now: () => this.clock.now() + this.skippedMs,
      setTimeout: this.clock.setTimeout.bind(this.clock),
      clearTimeout: this.clock.clearTimeout.bind(this.clock),
    };
    const window = new ReadWindow({ clock, timeouts: { phaseMs: DEFAULT_SETTINGS.phaseTimeoutMs } });
    const parts = { store, source, stream, clock, lifetime, read, window, positions };
    const keeper = new StreamKeeper({ ...parts, isHome: () => isHome });
    stream.onStored = (name, sequence) => keeper.onStored(name, sequence);
    this.keeper = keeper;
    void keeper.run();
  }

  /** Accepts a register, and publishes its decision as the home does: at once, and once. */
  async write(name: string, { isDecided = true, bytes = 1 } = {}): Promise<void> {
    const decision = decisionOf(bytes);
    const after = { promised: decision.ballot, accepted: decision, decided: false };
    await this.store.save([{ name, before: undefined, after } as never]);
    if (!isDecided) return;
    this.decided.set(name, decision);
    this.stream.publish(name, decision);
  }

  async writeMany(count: number, isDecided: boolean): Promise<void> {
    for (let times = 0; times < count; times += 1) await this.write(`r${this.store.commits}`, { isDecided });
  }

  /** The registers in the stream and those that are decided, each in the order of the names. */
  compare() {
    const stored = this.stream.messages.filter((name) => name !== HOLE && name !== GARBLED);
    return { stream: stored.sort(), decided: [...this.decided.keys()].sort() };
  }
}

function expectWhole(world: World): void {
  const { stream, decided } = world.compare();
  expect(stream).toEqual(decided);
}

/** The things that can happen to a world, each with a number from 1 to 9. */
const STEPS: Readonly<Record<string, (world: World, count: number) => unknown>> = {
  write: (world, count) => world.writeMany(count, true),
  'accept without a decision': (world, count) => world.writeMany(count, false),
  'pass a moment': ({ clock }, count) => clock.pass(count * 100),
  'pass some time': ({ clock }, count) => clock.pass(count * 5_000),
  'be away': ({ stream }) => Object.assign(stream, { isAway: true }),
  'lose messages': ({ stream }) => Object.assign(stream, { loses: 'messages' }),
  recover: ({ stream }) => Object.assign(stream, { isAway: false, loses: 'nothing' }),
  'lose the tail': ({ stream }, count) => stream.messages.splice(-count),
  'lose a block': ({ stream }, count) => stream.messages.fill(HOLE, count - 1, count + 2),
  'start again': (world) => world.start(),
  'make the stream anew': ({ stream, clock }) => Object.assign(stream, { created: `at ${clock.now()}`, messages: [] }),
};

test('whatever is lost, the stream comes to hold every decision once, and nothing else', {
  timeout: 60_000,
}, async () => {
  const step = fc.tuple(fc.constantFrom(...Object.keys(STEPS)), fc.integer({ min: 1, max: 9 }));
  const property = fc.property(fc.array(step, { maxLength: 30 }), async (steps) => {
    const world = new World();
    world.start();
    for (const [name, count] of steps) await STEPS[name]?.(world, count);
    STEPS.recover?.(world, 1);
    await world.clock.pass(5 * MINUTE_MS);
    expectWhole(world);
  });
  const found: [string, number][][] = [
    [
      ['write', 1],
      ['pass some time', 1],
      ['lose the tail', 1],
      ['write', 1],
    ],
  ];
  await fc.assert(property, { numRuns: 300, examples: found.map((steps) => [steps]) });
});

test('a stream that was made anew meanwhile is filled from the start, however long it is', async () => {
  const world = new World();
  world.start();
  await world.writeMany(5, true);
  await world.clock.pass(MINUTE_MS);
  expect(world.position).toMatchObject({ commit: 5, lastSequence: 5 });
  Object.assign(world.stream, { created: 'later', messages: ['r4', 'r3', 'x', 'y', 'z'] });
  world.start();
  await world.clock.pass(MINUTE_MS);
  expect(world.stream.messages).toEqual(expect.arrayContaining(['r0', 'r1', 'r2']));
});

test('a loss is not forgotten by a member that crashes while it makes up for it', async () => {
  const world = new World();
  world.start();
  await world.writeMany(5, true);
  await world.clock.pass(MINUTE_MS);
  Object.assign(world.stream, { messages: ['r4'], loses: 'messages' });
  await world.clock.pass(2_000);
  world.stream.loses = 'nothing';
  // Others have filled the stream beyond its former length by the next start, and one decision is still lacking.
  world.stream.messages.push('r3', 'r2', 'r1', 'x', 'y');
  world.start();
  await world.clock.pass(MINUTE_MS);
  expect(world.stream.messages).toContain('r0');
});

test('lost acknowledgements cost questions, and no second publication', async () => {
  const world = new World();
  world.start();
  await world.clock.pass(MINUTE_MS);
  world.stream.loses = 'acknowledgements';
  for (let index = 0; index < 10; index += 1) await world.write(`r${index}`);
  await world.clock.pass(MINUTE_MS);
  expectWhole(world);
  expect(world.stream).toMatchObject({ publications: 10, asked: { size: 10 } });
});

test('of decisions that were acknowledged, the stream is asked for the last one only', async () => {
  const world = new World();
  world.start();
  await world.clock.pass(MINUTE_MS);
  for (let index = 0; index < 10; index += 1) await world.write(`r${index}`);
  await world.clock.pass(MINUTE_MS);
  expect(world.stream).toMatchObject({ publications: 10, asked: new Set(['r9']) });
});

test('a value that NATS does not carry holds up no other, and follows once NATS carries it', async () => {
  const world = new World();
  world.start();
  world.stream.loses = 'messages';
  await world.write('large', { bytes: 200 });
  await world.write('small');
  world.stream.loses = 'nothing';
  await world.clock.pass(MINUTE_MS);
  expect(world.stream.messages).toEqual(['small']);
  await expect(world.keeper?.check({ after: 0, repairs: true })).rejects.toThrow('Raise max_payload');
  world.stream.payloadBytesMax = 1_000;
  await world.clock.pass(MINUTE_MS);
  expect(world.stream.messages).toEqual(['small', 'large']);
});

test('a check counts what the stream lacks, and publishes it only for a repair', async () => {
  const world = new World();
  world.start();
  await world.clock.pass(MINUTE_MS);
  await world.write('a');
  world.stream.messages = [];
  const keeper = new StreamKeeper({
    ...world,
    read: (name, done) => done(name === 'a' ? { outcome: 'decided', decision: decisionOf(1) } : { outcome: 'empty' }),
    window: new ReadWindow({ clock: new ManualClock(), timeouts: { phaseMs: DEFAULT_SETTINGS.phaseTimeoutMs } }),
    positions: { read: async () => undefined, write: async () => undefined },
    isHome: () => true,
  });
  expect(await keeper.check({ after: 0, repairs: false })).toEqual({ upTo: 1, commits: 1, lacking: 1, names: ['a'] });
  expect(world.stream.messages).toEqual([]);
  expect(await keeper.check({ after: 0, repairs: true })).toMatchObject({ lacking: 1 });
  expect(world.stream.messages).toEqual(['a']);
  expect(await keeper.check({ after: 0, repairs: true })).toMatchObject({ lacking: 0 });
});

test.each([
  ['a gap in the sequences', ['r0', 'x', 'y', 'z'], false],
  ['a reconnect', ['r0', 'x', 'y'], true],
])('acknowledgements from before %s do not hide a loss', async (_, messages, reconnects) => {
  const world = new World();
  world.start();
  await world.write('r0');
  await world.clock.pass(MINUTE_MS);
  await world.writeMany(2, true);
  world.stream.messages = messages;
  if (reconnects) world.reconnect();
  await world.write('later');
  await world.clock.pass(MINUTE_MS);
  expect(world.stream.messages).toEqual(expect.arrayContaining(['r1', 'r2']));
});

test('a loss is noticed although another member has put the last decision back at its sequence', async () => {
  const world = new World();
  world.start();
  await world.writeMany(3, true);
  await world.clock.pass(MINUTE_MS);
  Object.assign(world.stream, { messages: ['r0', 'x'], loses: 'acknowledgements' });
  world.stream.publish('r2', decisionOf(1));
  await world.clock.pass(MINUTE_MS);
  expect(world.stream.messages).toContain('r1');
});

/** Returns a world whose stream has the decisions of r0 to r9, and whose keeper knows that. */
async function filledWorld(): Promise<World> {
  const world = new World();
  world.start();
  await world.writeMany(10, true);
  await world.clock.pass(MINUTE_MS);
  return world;
}

test.each([false, true])('a hole in the middle is reported once, and refilled (restart: %s)', async (restarts) => {
  const world = await filledWorld();
  world.stream.messages.fill(HOLE, 3, 6);
  if (restarts) world.start();
  await world.clock.pass(MINUTE_MS);
  expectWhole(world);
  world.start();
  await world.clock.pass(MINUTE_MS);
  expect(world.stream.faults).toEqual([{ type: 'lost' }]);
});

test('a loss that changes no count is found after a reconnect, and otherwise within a day', async () => {
  const world = await filledWorld();
  world.stream.messages[3] = GARBLED;
  world.reconnect();
  await world.clock.pass(MINUTE_MS);
  expectWhole(world);
  expect(world.stream.faults).toEqual([{ type: 'lost' }]);
  world.stream.messages[4] = GARBLED;
  world.skippedMs = 24 * 60 * MINUTE_MS;
  await world.clock.pass(MINUTE_MS);
  expectWhole(world);
});

test('a reconnect to a stream that is whole causes no report and no publication', async () => {
  const world = await filledWorld();
  world.reconnect();
  await world.clock.pass(MINUTE_MS);
  expect(world.stream).toMatchObject({ faults: [], publications: 10 });
});

test('a lost decision that the stream does not take back is reported, and holds up no other', async () => {
  const world = await filledWorld();
  world.stream.messages[3] = HOLE;
  world.stream.blocked.add('r3');
  await world.clock.pass(MINUTE_MS);
  const blocked = { type: 'blocked', names: ['r3'] };
  expect(world.stream.faults.splice(0).slice(0, 2)).toEqual([{ type: 'lost' }, blocked]);
  const { publications } = world.stream;
  world.stream.loses = 'messages';
  await world.write('later');
  world.stream.loses = 'nothing';
  await world.clock.pass(MINUTE_MS);
  expect(world.stream.messages).toContain('later');
  expect(world.stream.publications).toBe(publications + 2);
  expect(world.stream.faults).toContainEqual(blocked);
});

test('a stream that silently stores nothing is reported every minute', async () => {
  const world = new World();
  world.stream.loses = 'messages';
  world.start();
  await world.write('a');
  await world.clock.pass(2 * MINUTE_MS);
  world.stream.faults.length = 0;
  await world.clock.pass(MINUTE_MS);
  expect(world.stream.faults).toEqual([{ type: 'ignored' }]);
});

test('purged decisions are neither a loss nor refilled, also at a member that gets the rule late', async () => {
  const world = new World();
  world.start();
  await world.write('old.undecided', { isDecided: false });
  for (const name of ['old.1', 'live', 'old.2']) await world.write(name);
  await world.clock.pass(MINUTE_MS);
  const entry = { ...decisionOf(0), proposal: { opId: 'op', value: encodeEntry([{ kind: 'name', name: 'old' }]) } };
  world.decided.set('_retired.1', entry);
  world.stream.messages = [HOLE, 'live', HOLE];
  // A read without an answer does not show that there is no rule.
  world.hasQuorum = false;
  await world.clock.pass(MINUTE_MS);
  world.hasQuorum = true;
  await world.clock.pass(MINUTE_MS);
  const after = { promised: entry.ballot, accepted: entry, decided: true };
  await world.store.save([{ name: '_retired.1', before: undefined, after } as never]);
  await world.clock.pass(MINUTE_MS);
  expect(world.stream).toMatchObject({ messages: [HOLE, 'live', HOLE], faults: [], publications: 3 });
  expect(world.position).toMatchObject({ commit: world.store.commits, open: [] });

  world.stream.messages[1] = HOLE;
  world.reconnect();
  await world.clock.pass(MINUTE_MS);
  expect(world.stream).toMatchObject({ messages: [HOLE, HOLE, HOLE, 'live'], faults: [{ type: 'lost' }] });
});

test('a member that lacks a rule, or a majority, does not fill a new stream', async () => {
  const world = new World();
  await world.store.save(
    ['old.1', 'live'].map((name) => {
      const decision = decisionOf(1);
      return {
        name,
        before: undefined,
        after: { promised: decision.ballot, accepted: decision, decided: true },
      } as never;
    }),
  );
  const entry = { ...decisionOf(0), proposal: { opId: 'op', value: encodeEntry([{ kind: 'name', name: 'old' }]) } };
  world.decided.set('_retired.1', entry);
  world.start();
  for (const hasQuorum of [false, true]) {
    world.hasQuorum = hasQuorum;
    await world.clock.pass(MINUTE_MS);
    expect(world.stream.messages).toEqual([]);
  }
  const after = { promised: entry.ballot, accepted: entry, decided: true };
  await world.store.save([{ name: '_retired.1', before: undefined, after } as never]);
  await world.clock.pass(MINUTE_MS);
  expect(world.stream.messages).toEqual(['live']);
});

test('a member that is not the home sweeps sooner under load, while it still remembers the acknowledgements', async () => {
  const world = new World();
  world.start(false);
  await world.clock.pass(2_500);
  expect(world.stream.looks).toBe(1);
  await world.writeMany(2_048, true);
  await world.clock.pass(1_000);
  expect(world.stream.looks).toBe(2);
});
