import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { Lifetime } from '../../../src/common/timing/lifetime.ts';
import { StreamEraser } from '../../../src/node/stream/eraser.ts';
import { overwritesInMemory } from '../../../src/node/stream/overwrite-record.ts';
import { retirementEntryOf, UNTOUCHED } from '../../../src/protocol/register.ts';
import { type Retirement, Retirements } from '../../../src/protocol/retirement.ts';
import { encodeEntry } from '../../../src/protocol/retirement-log.ts';
import { MemoryStore } from '../../../src/testing/memory-store.ts';
import { ManualClock } from '../../support/member/manual-clock.ts';
import { ballotOf } from '../../support/paxos.ts';
import { FakeErasableStream } from './fake-erasable-stream.ts';

/** A stream in memory, a store with rules, and the eraser of both. */
class World extends FakeErasableStream {
  readonly clock = new ManualClock();
  readonly store = new MemoryStore('n1', ['n1']);
  /** The live decisions that were removed. */
  readonly wronged: string[] = [];
  /** The decisions that were deleted without overwriting them. */
  readonly unlinked: string[] = [];
  readonly marks = new Retirements();
  readonly counts = { reads: 0, gaps: 0 };
  readonly deletingMs = { overwrite: 0, unlink: 0 };
  roundTripMs = 0;
  heldUpMs = 0;
  longestWaitMs = 0;
  mostReadsAtOnce = 0;
  #reading = 0;
  #busyUntilMs = 0;
  readonly #arrivals = new Map<number, Promise<void>>();
  readonly lifetime = new Lifetime(this.clock, () => undefined);
  readonly eraser = new StreamEraser({
    store: this.store,
    stream: this,
    overwrites: overwritesInMemory(),
    clock: this.clock,
    lifetime: this.lifetime,
    isLeader: () => true,
    onUnexplainedGaps: () => {
      this.counts.gaps += 1;
    },
  });

  constructor() {
    super();
    void this.eraser.run();
  }

  /** Waits for a round trip, and until JetStream has done some work, for one request after the other. */
  async #travel(workMs = 0): Promise<void> {
    const nowMs = this.clock.now();
    this.heldUpMs += workMs;
    this.#busyUntilMs = Math.max(this.#busyUntilMs, nowMs) + workMs;
    const waitMs = this.roundTripMs + this.#busyUntilMs - nowMs;
    this.longestWaitMs = Math.max(this.longestWaitMs, waitMs);
    if (waitMs === 0) return;
    const arrival = this.#arrivals.get(nowMs + waitMs) ?? this.lifetime.sleep(waitMs);
    this.#arrivals.set(nowMs + waitMs, arrival);
    await arrival;
  }

  override async inspect() {
    await this.#travel();
    return super.inspect();
  }

  override async nextFrom(from: number, pattern: string) {
    this.counts.reads += 1;
    this.#reading += 1;
    this.mostReadsAtOnce = Math.max(this.mostReadsAtOnce, this.#reading);
    await this.#travel();
    this.#reading -= 1;
    return super.nextFrom(from, pattern);
  }

  override async delete(sequence: number, how: 'overwrite' | 'unlink') {
    if (this.deniesDelete) this.wronged.push('a delete is denied');
    const message = this.messages.find((one) => one.sequence === sequence);
    if (how === 'unlink' && message !== undefined) this.unlinked.push(message.name);
    const wasThere = await super.delete(sequence, how);
    await this.#travel(this.deletingMs[how]);
    return wasThere;
  }

  protected override remove(isGone: (message: { name: string; sequence: number }) => boolean): number {
    this.wronged.push(
      ...this.messages.filter((one) => isGone(one) && !this.store.retired.covers(one.name)).map(({ name }) => name),
    );
    return super.remove(isGone);
  }

  publish(name: string, isAcknowledged = true): void {
    this.append(name);
    if (isAcknowledged) this.eraser.onStored(name, this.lastSequence);
  }

  retire(rule: Retirement): Promise<void> {
    if (rule.kind !== 'name') this.marks.apply([rule]);
    const accepted = { ballot: ballotOf(1, 'n1'), proposal: { opId: 'op', value: encodeEntry([rule]) } };
    const after = { promised: accepted.ballot, accepted, decided: true };
    return this.store.save([{ name: retirementEntryOf(this.store.retired.entries + 1), before: UNTOUCHED, after }]);
  }

  get retiredNames(): string[] {
    return this.messages.map(({ name }) => name).filter((name) => this.store.retired.covers(name));
  }
}

const day = (number: number) => `2020-01-0${number}`;
const namesOf = (n: number) => [
  `log.${n}`,
  `log.${n}.x`,
  `log.v${n}`,
  `log.5.${n}`,
  `pay.${day(n)}.k`,
  'log.meta',
  'a',
];

/** The things that can happen to a world, each with two numbers from 1 to 9. */
const STEPS: Readonly<Record<string, (world: World, n: number, k: number) => unknown>> = {
  publish: (world, n, k) => world.publish(namesOf(n)[k - 1] ?? `log.${n}`),
  'publish without an acknowledgement': (world, n, k) => world.publish(namesOf(n)[k - 1] ?? `log.${n}`, false),
  'leave a gap': (world, n) => Object.assign(world, { lastSequence: world.lastSequence + n * 300 }),
  'move a number': (world, n) => world.retire({ kind: 'number', name: 'log', stem: '', before: n }),
  'move a stem': (world, n) => world.retire({ kind: 'number', name: 'log', stem: 'v', before: n }),
  'move an inner mark': (world, n) => world.retire({ kind: 'number', name: 'log.5', stem: '', before: n }),
  'move a time': (world, n) => world.retire({ kind: 'time', name: 'pay', before: Date.parse(day(n)) }),
  'retire a name': (world, n, k) => world.retire({ kind: 'name', name: namesOf(n)[k - 1] ?? 'pay' }),
  wait: ({ clock }, n, k) => clock.pass(n * k * 20),
  'move away': (world, n) => Object.assign(world, { roundTripMs: 10 * n }),
  'start again': ({ eraser }) => eraser.forget(),
  'answer from a leader that is behind': async (world, n, k) => {
    world.publish(`log.${n}`, k < 5);
    world.lag = 1;
    await world.clock.pass(900);
    world.lag = 0;
  },
  'create the stream again': (world) =>
    Object.assign(world, { created: world.created + 1, lastSequence: 0, messages: [] }),
};

test('every retired decision goes, and no other', async () => {
  const number = fc.integer({ min: 1, max: 9 });
  const kinds = [...Object.keys(STEPS), 'publish', 'publish', 'publish', 'publish', 'wait', 'wait'];
  const steps = fc.array(fc.tuple(fc.constantFrom(...kinds), number, number), { minLength: 20, maxLength: 60 });
  const property = fc.property(steps, async (all) => {
    const world = new World();
    for (const [name, n, k] of all) await STEPS[name]?.(world, n, k);
    await world.clock.pass(20_000);
    expect(world.wronged).toEqual([]);
    expect(world.retiredNames).toEqual([]);
    expect(world.unlinked.filter((name) => !world.marks.covers(name))).toEqual([]);
    world.roundTripMs = 0;
    expect(await world.eraser.erasure()).toMatchObject({ erasedEntries: world.store.retired.entries });
  });
  await fc.assert(property, { seed: 1, numRuns: 300 });
});

test('a strict mark leaves a padded number alone', async () => {
  const world = new World();
  const padded = `pay.${'17'.padStart(26, '0')}`;
  for (const name of [padded, `pay.${day(1)}`]) world.publish(name);
  await world.retire({ kind: 'time', name: 'pay', before: Date.parse(day(5)), isStrict: true });
  await world.clock.pass(5_000);
  expect(world.messages.map(({ name }) => name)).toEqual([padded]);
  expect(world.eraser.erasedEntries).toBe(1);
});

test('a stream that forbids deleting keeps its messages, and no rule counts as done', async () => {
  const world = new World();
  world.deniesDelete = true;
  world.publish('users.17');
  await world.retire({ kind: 'name', name: 'users.17' });
  await world.clock.pass(5_000);
  expect([world.retiredNames, world.wronged]).toEqual([['users.17'], []]);
  expect(await world.eraser.erasure()).toMatchObject({ deniesPurge: true, erasedEntries: 0 });
});

test('a large subtree that takes long to overwrite holds up neither a mark nor a small subtree', async () => {
  const world = new World();
  world.deletingMs.overwrite = 50;
  for (let n = 1; n <= 400; n += 1) world.publish(`large.${n}`);
  for (const name of ['small.a', 'log.1', 'log.2']) world.publish(name);
  await world.retire({ kind: 'name', name: 'large' });
  await world.clock.pass(5_000);
  await world.retire({ kind: 'name', name: 'small' });
  await world.retire({ kind: 'number', name: 'log', stem: '', before: 2 });
  await world.clock.pass(15_000);
  expect(new Set(world.messages.map(({ name }) => name.replace(/^large.*/, 'large')))).toEqual(
    new Set(['large', 'log.2']),
  );
  expect(world.eraser.erasedEntries).toBe(0);
  await world.clock.pass(60_000);
  expect(world.eraser.erasedEntries).toBe(3);
});

test('slow removals hold up the stream for half of the time at most', async () => {
  const world = new World();
  world.deletingMs.overwrite = 50;
  for (let n = 1; n <= 400; n += 1) world.publish(`large.${n}`);
  await world.retire({ kind: 'name', name: 'large' });
  await world.clock.pass(10_000);
  expect(world.heldUpMs).toBeGreaterThan(4_000);
  expect(world.heldUpMs).toBeLessThanOrEqual(5_000);
});

test('a mark that moves reads at most what it passes, and one run', async () => {
  const world = new World();
  await world.retire({ kind: 'number', name: 'log', stem: '', before: 1 });
  await world.clock.pass(2_000);
  world.publish('config');
  for (let n = 1; n <= 5_000; n += 1) world.publish(`log.${n}`);
  await world.retire({ kind: 'number', name: 'log', stem: '', before: 3_500 });
  await world.clock.pass(5_000);
  expect(world.messages).toHaveLength(1_502);
  expect(world.counts).toEqual({ reads: 4_094, gaps: 0 });

  world.messages.pop();
  await world.clock.pass(2_000);
  expect(world.counts.gaps).toBe(1);
});

/** Publishes 2,000 decisions below some names with a mark, each followed by `others` sequences without a message. */
async function interleaved(names: number, others = 0): Promise<{ world: World; passAll: () => Promise<void> }> {
  const world = new World();
  const move = async (before: number) => {
    for (let at = 0; at < names; at += 1) await world.retire({ kind: 'number', name: `log${at}`, stem: '', before });
  };
  await move(1);
  await world.clock.pass(2_000);
  for (let n = 1; n <= 2_000; n += 1) {
    world.lastSequence += others;
    world.publish(`log${n % names}.${n}`);
  }
  return { world, passAll: () => move(2_001) };
}

test.each([1, 5, 200])('the decisions of %i marks go within 60 round trips, with one read each', async (names) => {
  const { world, passAll } = await interleaved(names);
  world.roundTripMs = 60;
  await passAll();
  await world.clock.pass(60 * 60);
  expect([world.messages.length, world.counts.reads]).toEqual([0, 2_000]);
});

test('after a start, a stream that is mostly gaps is read and erased within 120 round trips', async () => {
  const { world, passAll } = await interleaved(5, 50);
  world.roundTripMs = 60;
  world.eraser.forget();
  await passAll();
  await world.clock.pass(120 * 60);
  expect(world.messages).toHaveLength(0);
});

test('a mark does not read the decisions of other names, and is done while new ones keep coming', async () => {
  const world = new World();
  await world.retire({ kind: 'number', name: 'log', stem: '', before: 1 });
  await world.clock.pass(2_000);
  world.roundTripMs = 60;
  for (let n = 1; n <= 500; n += 1) world.publish(n % 10 === 0 ? `log.${n}` : `stays.${n}`);
  await world.retire({ kind: 'number', name: 'log', stem: '', before: 501 });
  for (let n = 501; n <= 600; n += 1) {
    world.publish(`log.${n}`);
    await world.clock.pass(30);
  }
  expect([world.eraser.erasedEntries, world.messages.length]).toEqual([2, 550]);
  expect(world.counts.reads).toBeLessThan(100);
});

test.each([1, 100])('the decisions below %i whole names go within 120 round trips', async (names) => {
  const world = new World();
  await world.retire({ kind: 'name', name: 'first' });
  await world.clock.pass(2_000);
  for (let n = 1; n <= 400; n += 1) for (const name of [`jobs.${n % names}.${n}`, `stays.${n}`]) world.publish(name);
  world.roundTripMs = 60;
  for (let at = 0; at < names; at += 1) await world.retire({ kind: 'name', name: `jobs.${at}` });
  await world.clock.pass(120 * 60);
  expect([world.messages.length, world.wronged, world.unlinked]).toEqual([400, [], []]);
});

test('large values are read a few at a time', async () => {
  const { world, passAll } = await interleaved(1);
  for (const message of world.messages) message.bytes = 1_000_000;
  await passAll();
  await world.clock.pass(5_000);
  expect([world.messages.length, world.mostReadsAtOnce]).toEqual([0, 8]);
});

test('a slow disk gets small batches, so that no request waits long', async () => {
  const { world, passAll } = await interleaved(1);
  world.deletingMs.unlink = 20;
  await passAll();
  await world.clock.pass(10_000);
  expect(world.unlinked.length).toBeGreaterThan(200);
  expect(world.longestWaitMs).toBeLessThan(300);
});

test('a rule is no longer done once a late decision of its name arrives', async () => {
  const world = new World();
  await world.retire({ kind: 'name', name: 'users.17' });
  await world.clock.pass(2_000);
  const before = world.eraser.erasedEntries;
  world.publish('users.17.email');
  expect([before, world.eraser.erasedEntries]).toEqual([1, 0]);
});

test('a failed overwrite is not done, although JetStream no longer returns the message', async () => {
  const world = new World();
  const sound = world.delete.bind(world);
  world.delete = (sequence, how) => sound(sequence, how).then(() => Promise.reject(new Error('no space')));
  world.publish('users.17.email');
  await world.retire({ kind: 'name', name: 'users.17' });
  await world.clock.pass(60_000);
  expect(await world.eraser.erasure()).toMatchObject({ erasedEntries: 0, problem: 'no space' });
  world.delete = sound;
  await world.clock.pass(60_000);
  expect(await world.eraser.erasure()).toMatchObject({ erasedEntries: 1, problem: undefined, hasUnconfirmed: true });
});
