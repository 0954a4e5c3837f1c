import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { BadInputError, type Decisions, type DecisionsOptions, type KeptDecision } from '../../src/index.ts';
import { createMemoryRegisters, startTestCluster, type TestRegisters } from '../../src/testing/index.ts';
import { catchWarnings } from '../support/warnings.ts';

const OPTIONS = { timeoutMs: 60_000 };
const HOUR_MS = 3_600_000;

async function inMemory() {
  const registers = createMemoryRegisters(OPTIONS);
  return { registers, stop: async () => await registers[Symbol.asyncDispose]() };
}

/** Runs a loop that collects decisions, and acknowledges none by hand. */
function collect(decisions: Decisions) {
  const got: KeptDecision[] = [];
  const ended = (async () => {
    for await (const decision of decisions) got.push(decision);
  })();
  return { decisions, got, ended, until: (count: number) => expect.poll(() => got.length).toBe(count) };
}

const shown = (got: readonly KeptDecision[]) => got.map(({ value, deliveries }) => `${value}x${deliveries()}`).sort();

describe.each([
  ['registers in memory', inMemory],
  ['a real cluster', () => startTestCluster({ ...OPTIONS, members: 1 })],
])('a durable loop on %s', (_, start) => {
  let registers: TestRegisters;
  let stop: () => Promise<void>;
  beforeAll(async () => {
    ({ registers, stop } = await start());
  });
  afterAll(() => stop());

  /** Writes the values from 0 on, and returns a function that starts loops over them. */
  async function decided(scope: string, count: number) {
    await registers.writeMany(Array.from({ length: count }, (_, value) => ({ name: `${scope}.${value}`, value })));
    let left = count;
    for await (const _ of registers.decisions({ pattern: `${scope}.>` })) if (--left === 0) break;
    return (options: DecisionsOptions = { ack: 'manual' }) =>
      registers.decisions({ pattern: `${scope}.>`, durable: scope, ...options });
  }

  test('that drains takes no more, and keeps its jobs until they are acknowledged', async () => {
    const read = await decided('drained', 10);
    const first = collect(read());
    await first.until(10);
    let isDrained = false;
    const drained = first.decisions.drain().then(() => (isDrained = true));
    await first.ended;
    const second = collect(read());
    await registers.write('drained.10', 10);
    await second.until(1);
    for (const { ack } of first.got.slice(1)) ack();
    await registers.read('drained.0');
    expect(isDrained).toBe(false);
    first.got[0]?.ack();
    await drained;
    await registers.write('drained.11', 11);
    await second.until(2);
    second.decisions.stop();
    expect([first.got.length, second.got.map(({ value }) => value)]).toEqual([10, [10, 11]]);
  });

  test('that drains gives back what it has only fetched, also if it is left with break', async () => {
    const read = await decided('left', 5);
    const first = read();
    const jobs: KeptDecision[] = [];
    for await (const decision of first) {
      if (jobs.push(decision) < 2) continue;
      void first.drain();
      break;
    }
    const second = collect(read());
    await second.until(3);
    for (const { ack } of jobs) ack();
    await first.drain();
    second.decisions.stop();
    expect([...jobs, ...second.got].map(({ value }) => value).sort()).toEqual([0, 1, 2, 3, 4]);
  });

  test('that drains without manual acknowledgements finishes the decision in its body', async () => {
    const read = await decided('auto', 3);
    const first = read({ unacknowledgedMax: 1 });
    const seen: KeptDecision[] = [];
    for await (const decision of first) if (seen.push(decision) > 0) void first.drain();
    await first.drain();
    const second = collect(read({}));
    await second.until(2);
    await second.decisions.drain();
    expect([...seen, ...second.got].map(({ value }) => value)).toEqual([0, 1, 2]);
  });

  test('gives its jobs back once if a drain is cut short, or if it stops', async () => {
    const read = await decided('cut', 2);
    const controller = new AbortController();
    const first = collect(read({ ack: 'manual', signal: controller.signal }));
    await first.until(2);
    const aborted = first.decisions.drain();
    await first.ended;
    controller.abort('enough');
    await expect(aborted).rejects.toBe('enough');
    const second = collect(read());
    await second.until(2);
    const stopped = second.decisions.drain();
    second.decisions.stop();
    await stopped;
    const third = collect(read());
    await third.until(2);
    third.decisions.stop();
    await third.ended;
    const fourth = collect(read());
    await fourth.until(2);
    fourth.decisions.stop();
    expect(shown(fourth.got)).toEqual(['0x4', '1x4']);
    expect([second, third].map(({ got }) => shown(got))).toEqual([
      ['0x2', '1x2'],
      ['0x3', '1x3'],
    ]);
    await read().drain();
  });

  test.each(['auto', 'manual'] as const)('gets a decision again after nak, and goes on meanwhile (%s)', async (ack) => {
    const read = await decided(`nak-${ack}`, 4);
    const decisions = read({ ack });
    const delays = [[HOUR_MS], [20, 20], [0], []];
    const seen: KeptDecision[] = [];
    for await (const decision of decisions) {
      const delayMs = delays[Number(decision.value)]?.[decision.deliveries() - 1];
      if (delayMs !== undefined) decision.nak({ delayMs });
      decision.ack();
      if (seen.push(decision) === 7) void decisions.drain();
    }
    await decisions.drain();
    expect(shown(seen)).toEqual(['0x1', '1x1', '1x2', '1x3', '2x1', '2x2', '3x1']);
  });

  test('is told of a nak that cannot work', async () => {
    const read = await decided('wrong', 2);
    const { got, until, decisions } = collect(read({}));
    await until(2);
    decisions.stop();
    expect(() => got[0]?.nak()).toThrow(/too late.*manual/);
    for (const options of [5, { delayMs: -1 }, { delayMs: 0.5 }, { delayMs: '5' }, { delayMs: 2 ** 31 }])
      expect(() => got[0]?.nak(options as never)).toThrow(/takes \{ delayMs \}/);
    const ordered = collect(registers.decisions({ pattern: 'wrong.>' }));
    await ordered.until(2);
    await ordered.decisions.drain();
    expect(shown(ordered.got)).toEqual(['0x1', '1x1']);
    expect(() => ordered.got[0]?.nak()).toThrow(/needs the option durable/);
  });

  test('holds no more than its limit, which a later loop can change', async () => {
    const read = await decided('limited', 8);
    for (const unacknowledgedMax of [0, 1.5, 100_001, '3', null])
      expect(() => read({ unacknowledgedMax } as never)).toThrow(BadInputError);
    expect(() => read({ durable: undefined, unacknowledgedMax: 3 })).toThrow(/together with the option durable/);
    const counts: number[] = [];
    for (const [unacknowledgedMax, held] of [
      [2, 2],
      [undefined, 2],
      [3, 3],
    ] as const) {
      const { got, until, decisions } = collect(read({ ack: 'manual', unacknowledgedMax }));
      await until(held);
      await registers.read('limited.0');
      const drained = decisions.drain();
      counts.push(got.length);
      for (const { ack } of got) ack();
      await drained;
    }
    const last = collect(read());
    await last.until(1);
    last.decisions.stop();
    expect([counts, last.got[0]?.value]).toEqual([[2, 2, 3], 7]);
  });

  test('waits at the limit, and warns once unless it has chosen that limit', async () => {
    const warnings = catchWarnings();
    const read = await decided('many', 1_010);
    const loops = [collect(read()), collect(read({ ack: 'manual', durable: 'chosen', unacknowledgedMax: 1_000 }))];
    await Promise.all(loops.map(({ until }) => until(1_000)));
    await registers.passTime(40_000);
    await Promise.race([loops[0]?.ended, expect.poll(() => warnings('consumer many')).toHaveLength(1)]);
    for (const { got, until, decisions, ended } of loops) {
      for (const { ack } of [...got]) ack();
      await until(1_010);
      decisions.stop();
      await ended;
    }
    expect(warnings('unacknowledgedMax')).toHaveLength(1);
  });

  /** Runs a loop that finishes some jobs at once, and is stuck in the next until `finish` is called. */
  function stuckAfter(count: number, decisions: Decisions) {
    const begun: KeptDecision[] = [];
    let finish: () => void = () => undefined;
    const stuck = new Promise<void>((resolve) => (finish = resolve));
    const ended = (async () => {
      for await (const job of decisions) if (begun.push(job) > count) await stuck;
    })();
    onTestFinished(() => {
      decisions.stop();
      finish();
      return ended;
    });
    return { begun, finish };
  }

  test('leaves long jobs to the other loops', async () => {
    const read = await decided('long', 12);
    const workers = Array.from({ length: 4 }, () => stuckAfter(0, read({})));
    await expect.poll(() => workers.map(({ begun }) => begun.length)).toEqual([1, 1, 1, 1]);
    expect(workers.map(({ begun }) => begun[0]?.deliveries())).toEqual([1, 1, 1, 1]);
    for (const { finish } of workers.slice(1)) finish();
    await expect.poll(() => new Set(workers.flatMap(({ begun }) => begun.map(({ value }) => value))).size).toBe(12);
  });

  test('that is stuck after quick jobs hands the rest to an idle loop, and keeps them in order if it is alone', async () => {
    const read = await decided('mixed', 12);
    const [alone, sharing] = [stuckAfter(2, read({ durable: 'alone' })), stuckAfter(2, read({}))];
    await expect.poll(() => [alone.begun.length, sharing.begun.length]).toEqual([3, 3]);
    const idle = stuckAfter(12, read({}));
    await expect.poll(() => idle.begun.length).toBe(9);
    expect(new Set([...sharing.begun, ...idle.begun].map(({ value }) => value)).size).toBe(12);
    alone.finish();
    await expect.poll(() => alone.begun.length).toBe(12);
    const sequences = alone.begun.map(({ sequence }) => sequence);
    expect(sequences).toEqual(sequences.toSorted((a, b) => a - b));
    expect(alone.begun.map(({ deliveries }) => deliveries())).toEqual(Array(12).fill(1));
  });

  test('gets no decision that has expired', async () => {
    const dayOf = () => `days.${new Date().toISOString().slice(0, 10)}`;
    const all = async () => {
      for await (const { name } of registers.decisions({ pattern: 'days.>' })) return name;
    };
    await registers.retire('days', { keep: '2d' });
    const old = dayOf();
    await registers.write(old, 1);
    expect(await all()).toBe(old);
    await registers.passTime(96 * HOUR_MS);
    const fresh = dayOf();
    await registers.write(fresh, 2);
    await expect(registers.read(old)).rejects.toThrow(/retired/);
    await expect.poll(all).toBe(fresh);
  });
});

test('in memory, passing time ends the delay of a nak, and takes no job away from its loop', async () => {
  await using registers = createMemoryRegisters();
  await registers.writeMany([0, 1].map((value) => ({ name: `jobs.${value}`, value })));
  const { got, until } = collect(registers.decisions({ durable: 'jobs', ack: 'manual' }));
  await until(2);
  got[1]?.nak({ delayMs: HOUR_MS });
  await registers.passTime(HOUR_MS);
  await until(3);
  expect(shown(got)).toEqual(['0x1', '1x1', '1x2']);
});
