import fc from 'fast-check';
import { expect, test } from 'vitest';
import { JournalPages, type Source } from '../../src/follow/source.ts';
import { StreamKeeper, type StreamPosition } from '../../src/follow/stream-keeper.ts';
import type { DecisionsStream } from '../../src/ports.ts';
import type { Decision } from '../../src/protocol/register.ts';
import { ManualClock } from './manual-clock.ts';
import { MemoryStore } from './memory-store.ts';
import { processOf } from './process.ts';

const MINUTE_MS = 60_000;
const decisionOf = (bytes: number): Decision => ({
  ballot: { round: 0, member: 'n1', incarnation: 1 },
  proposal: { opId: 'op', value: new Uint8Array(bytes) },
});

/** A stream in memory that can lose messages, acknowledgements and its tail, and be away. */
class FakeStream implements DecisionsStream {
  payloadBytesMax = 100;
  created = 'first';
  messages: string[] = [];
  readonly asked = new Set<string>();
  readonly #stamps = new Map<string, number>();
  publications = 0;
  isAway = false;
  loses: 'nothing' | 'messages' | 'acknowledgements' = 'nothing';
  onStored: (name: string, sequence: number) => void = () => undefined;

  async look() {
    if (this.isAway) throw new Error('no answer');
    return { created: this.created, lastSequence: this.messages.length };
  }

  async find() {
    const names = [...this.messages];
    return { ...(await this.look()), names };
  }

  async placeOf(name: string) {
    if (this.isAway) throw new Error('no answer');
    this.asked.add(name);
    const sequence = this.messages.indexOf(name) + 1;
    return sequence === 0 ? undefined : { sequence, stamp: `${this.#stamps.get(name)}` };
  }

  publish(name: string, { proposal }: Decision): boolean {
    if (proposal.value.length > this.payloadBytesMax) return false;
    this.publications += 1;
    if (this.isAway || this.loses === 'messages' || this.messages.includes(name)) return true;
    this.messages.push(name);
    this.#stamps.set(name, this.publications);
    if (this.loses !== 'acknowledgements') this.onStored(name, this.messages.length);
    return true;
  }
}

/** A home that writes, and the keeper of its stream, which can be started again. */
class World {
  readonly clock = new ManualClock();
  readonly store = new MemoryStore('n1', ['n1']);
  readonly stream = new FakeStream();
  readonly decided = new Map<string, Decision>();
  position: StreamPosition | undefined;
  #keeper: StreamKeeper | undefined;

  readonly source: Source = (pull, filter) => {
    const transport = { payloadBytesMax: 1_048_576 };
    const context = { store: this.store, transport, credentials: () => processOf('n1'), fail: () => undefined };
    const journalEnd = { commit: this.store.commits, openingsAfter: 0, incarnation: 0, opening: 0 };
    return new JournalPages(context, { journalEnd }).read(pull, filter);
  };

  async find() {
    return await this.#keeper?.find('>', 1_000, async () => true);
  }

  reconnect(): void {
    this.#keeper?.onGap();
  }

  start(): void {
    this.#keeper?.stop();
    const positions = {
      read: async () => this.position,
      write: async (position: StreamPosition) => {
        this.position = position;
      },
    };
    const read: ConstructorParameters<typeof StreamKeeper>[0]['read'] = (name, done) => {
      const decision = this.decided.get(name);
      done(decision === undefined ? { outcome: 'empty' } : { outcome: 'decided', decision });
    };
    const { store, source, stream, clock } = this;
    const keeper = new StreamKeeper({ store, source, stream, clock, read, positions, isHome: () => true });
    stream.onStored = (name, sequence) => keeper.onStored(name, sequence);
    this.#keeper = keeper;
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
    return { stream: [...this.stream.messages].sort(), decided: [...this.decided.keys()].sort() };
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
  'start again': (world) => world.start(),
  'make the stream anew': ({ stream, clock }) => Object.assign(stream, { created: `at ${clock.now()}`, messages: [] }),
};

test('whatever is lost, the stream comes to hold every decision once, and nothing else', {
  timeout: 60_000,
}, async () => {
  const step = fc.tuple(fc.constantFrom(...Object.keys(STEPS)), fc.integer({ min: 1, max: 9 }));
  const property = fc.asyncProperty(fc.array(step, { maxLength: 30 }), async (steps) => {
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
    read: (name, done) => done({ outcome: 'decided', decision: world.decided.get(name) as Decision }),
    positions: { read: async () => undefined, write: async () => undefined },
    isHome: () => true,
  });
  expect(await keeper.check({ after: 0, repairs: false })).toEqual({ upTo: 1, commits: 1, lacking: 1, names: ['a'] });
  expect(world.stream.messages).toEqual([]);
  expect(await keeper.check({ after: 0, repairs: true })).toMatchObject({ lacking: 1 });
  expect(world.stream.messages).toEqual(['a']);
  expect(await keeper.check({ after: 0, repairs: true })).toMatchObject({ lacking: 0 });
});

test('whatever is lost, the names for a list have every decision up to their commit, or there are none', async () => {
  const steps: typeof STEPS = {
    ...STEPS,
    'decide without a commit or a message': ({ decided, store }, count) =>
      count <= store.commits && decided.set(`r${count - 1}`, decisionOf(1)),
  };
  const step = fc.tuple(fc.constantFrom(...Object.keys(steps)), fc.integer({ min: 1, max: 9 }));
  let answers = 0;
  const property = fc.asyncProperty(fc.array(step, { minLength: 20, maxLength: 40 }), async (taken) => {
    const world = new World();
    world.start();
    for (const [name, count] of taken) {
      await steps[name]?.(world, count);
      const found = await world.find();
      if (found === undefined) continue;
      answers += 1;
      const covered = [...world.decided.keys()].filter((decided) => Number(decided.slice(1)) < found.commit);
      expect(found.names).toEqual(expect.arrayContaining(covered));
    }
  });
  await fc.assert(property, { numRuns: 300, seed: 1 });
  expect(answers).toBeGreaterThan(100);
});

test('a position that an earlier release has moved does not hide an open register from lists', async () => {
  const world = new World();
  await world.write('open', { isDecided: false });
  await world.write('decided');
  const witness = { name: 'decided', sequence: 1 };
  world.position = { created: 'first', lastSequence: 1, commit: 2, witness, open: [], openAt: 0 };
  world.start();
  await world.clock.pass(MINUTE_MS);
  expect(await world.find()).toEqual({ commit: 2, names: ['decided', 'open'] });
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
  expect(await world.find()).toBeUndefined();
  await world.clock.pass(MINUTE_MS);
  expect(world.stream.messages).toContain('r1');
});
