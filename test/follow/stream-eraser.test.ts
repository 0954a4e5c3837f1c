import fc from 'fast-check';
import { expect, test } from 'vitest';
import { StreamEraser } from '../../src/follow/stream-eraser.ts';
import { retirementEntryOf, UNTOUCHED } from '../../src/protocol/register.ts';
import type { Retirement } from '../../src/protocol/retirement.ts';
import { encodeEntry } from '../../src/protocol/retirement-log.ts';
import { MemoryStore } from '../../src/testing/memory-store.ts';
import { ManualClock } from '../support/member/manual-clock.ts';
import { ballotOf } from '../support/paxos.ts';
import { FakeErasableStream } from './fake-erasable-stream.ts';

/** A stream in memory, a store with rules, and the eraser of both. */
class World extends FakeErasableStream {
  readonly clock = new ManualClock();
  readonly store = new MemoryStore('n1', ['n1']);
  /** The live decisions that were purged. */
  readonly wronged: string[] = [];
  readonly counts = { reads: 0, purges: 0, gaps: 0 };
  readonly eraser = new StreamEraser({
    store: this.store,
    stream: this,
    clock: this.clock,
    isInCharge: () => true,
    onUnexplainedGaps: () => {
      this.counts.gaps += 1;
    },
  });

  constructor() {
    super();
    void this.eraser.run();
  }

  override nextFrom(from: number) {
    this.counts.reads += 1;
    return super.nextFrom(from);
  }

  override async purge(pattern: string, before?: number) {
    this.counts.purges += 1;
    const gone = this.remove(pattern, before);
    this.wronged.push(...gone.filter((name) => !this.store.retired.covers(name)));
    return gone.length;
  }

  publish(name: string, isAcknowledged = true): void {
    this.append(name);
    if (isAcknowledged) this.eraser.onStored(name, this.lastSequence);
  }

  retire(rule: Retirement): Promise<void> {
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
  'start again': ({ eraser }) => eraser.forget(),
  'answer from a replica that is behind': async (world, n, k) => {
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
  const property = fc.asyncProperty(steps, async (all) => {
    const world = new World();
    for (const [name, n, k] of all) await STEPS[name]?.(world, n, k);
    await world.clock.pass(20_000);
    expect(world.wronged).toEqual([]);
    expect(world.retiredNames).toEqual([]);
    expect(await world.eraser.erasure()).toMatchObject({ erasedEntries: world.store.retired.entries });
  });
  await fc.assert(property, { seed: 1, numRuns: 300 });
});

test('a mark that moves costs a few purges, and the stream is not read again', async () => {
  const world = new World();
  await world.retire({ kind: 'number', name: 'log', stem: '', before: 1 });
  await world.clock.pass(2_000);
  world.publish('config');
  for (let n = 1; n <= 20_000; n += 1) world.publish(`log.${n}`);
  await world.retire({ kind: 'number', name: 'log', stem: '', before: 15_000 });
  await world.clock.pass(5_000);
  expect(world.messages).toHaveLength(5_002);
  expect(world.counts).toEqual({ reads: 1_024, purges: 2, gaps: 0 });

  world.messages.pop();
  await world.clock.pass(2_000);
  expect(world.counts.gaps).toBe(1);
});
