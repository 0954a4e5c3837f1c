import { expect, test } from 'vitest';
import { IS_LONG } from '../../support/long.ts';
import { type Build, buildOf } from './build.ts';
import { check, isWorse } from './checker.ts';
import type { Program } from './program.ts';
import { run } from './run.ts';

/* All times are simulated. */

/** A program that a release once made worse. */
interface Known {
  readonly program: Program;
  /** The figure that shows it, and the most that is right. */
  readonly figure: string;
  readonly max: number;
}

const PLAIN = {
  on: 'a cluster',
  valueBytes: 20,
  hasScope: false,
  timeoutMs: undefined,
  faultMs: undefined,
  faultAfter: 0,
} as const;
const LARGE_READS = { ...PLAIN, workload: 'readMany', calls: 3_000, valueBytes: 50_000 } as const;
const SLOW_LINK = { ...PLAIN, timeoutMs: 60_000, fault: 'a round trip takes 1.5 s' } as const;
const LONG_OUTAGE = { ...PLAIN, hasScope: true, timeoutMs: 60_000, faultMs: 45_000, faultAfter: 20 } as const;
const AFTERWARDS = { figure: 'failures after the fault', max: 0 };

/** CI runs the first `KNOWN_IN_CI` of them. */
const KNOWN: Readonly<Record<string, Known>> = {
  'a unit test loses the majority inside a job': {
    program: {
      ...PLAIN,
      on: 'test registers',
      workload: 'runOnce',
      calls: 1,
      fault: 'loseMajority',
      faultMs: 45_000,
      faultAfter: 1,
    },
    figure: 'ms of the first round',
    max: 4_000,
  },
  'a result is denied': {
    program: { ...PLAIN, workload: 'withIdempotencyKey', calls: 1, fault: 'writes are denied' },
    figure: 'errors UnknownOutcomeError',
    max: 0,
  },
  'batches of patient writes cross a slow link': {
    program: { ...SLOW_LINK, workload: 'write', calls: 5_000, hasScope: true },
    figure: 'ms of the first round',
    max: 2_000,
  },
  'a stall makes the reads of waiters miss their turn': {
    program: {
      ...PLAIN,
      workload: 'waitFor',
      calls: 50,
      timeoutMs: 600,
      fault: 'the connection stalls',
      faultMs: 4_000,
    },
    figure: 'ms of the first round',
    max: 4_250,
  },
  'the members freeze during large reads': {
    program: { ...LARGE_READS, calls: 1_000, fault: 'the members are frozen', faultMs: 12_000, faultAfter: 20 },
    ...AFTERWARDS,
  },
  'patient reads cross a slow link, each alone': {
    program: { ...SLOW_LINK, workload: 'read', calls: 1_500 },
    figure: 'ms of the first round',
    max: 2_000,
  },
  'the members are down when large reads begin': {
    program: { ...LARGE_READS, fault: 'the members are down', faultMs: 12_000 },
    ...AFTERWARDS,
  },
  'the members are down during large reads': {
    program: { ...LARGE_READS, calls: 5_000, fault: 'the members are down', faultMs: 12_000, faultAfter: 20 },
    ...AFTERWARDS,
  },
  'NATS is down when large reads begin': {
    program: { ...LARGE_READS, fault: 'NATS is down', faultMs: 12_000 },
    ...AFTERWARDS,
  },
  'NATS is down when large reads of one scope begin': {
    program: { ...LARGE_READS, hasScope: true, fault: 'NATS is down', faultMs: 12_000 },
    ...AFTERWARDS,
  },
  'NATS goes down during large reads': {
    program: { ...LARGE_READS, fault: 'NATS is down', faultMs: 12_000, faultAfter: 600 },
    figure: 'failures in the first round',
    max: 250,
  },
  'a stall makes large reads wait in the slow start': {
    program: { ...LARGE_READS, hasScope: true, timeoutMs: 600, fault: 'the connection stalls', faultMs: 1_500 },
    figure: 'errors RefusedError 429 (retryable)',
    max: 0,
  },
  'a unit test loses the majority during a list of large values': {
    program: {
      ...LARGE_READS,
      on: 'test registers',
      workload: 'list',
      calls: 100,
      hasScope: true,
      fault: 'loseMajority',
      faultMs: 12_000,
      faultAfter: 20,
    },
    figure: 'ms of the first round',
    max: 2_000,
  },
  'NATS is down for long during patient reads': {
    program: { ...LONG_OUTAGE, workload: 'readMany', calls: 3_000, valueBytes: 20, fault: 'NATS is down' },
    figure: 'open requests',
    max: 90,
  },
  'the members freeze for long during large patient writes': {
    program: { ...LONG_OUTAGE, workload: 'writeMany', calls: 100, valueBytes: 50_000, fault: 'the members are frozen' },
    figure: 'bytes in flight',
    max: 6_500_000,
  },
  'a link becomes thin during large reads': {
    program: { ...LARGE_READS, timeoutMs: 600, fault: 'the link carries 20 Mbit/s', faultAfter: 600 },
    ...AFTERWARDS,
  },
};

const KNOWN_IN_CI = 5;
const CASES = Object.entries(KNOWN).slice(0, IS_LONG ? undefined : KNOWN_IN_CI);

test.each(CASES)('a program works well although %s', async (_, { program, figure, max }) => {
  expect((await run(program, await buildOf(), 0))[figure] ?? 0).toBeLessThanOrEqual(max);
});

test('the checker finds a library that writes one register at a time', async () => {
  const before = await buildOf();
  const after: Build = () => {
    const stele = before();
    const createRegisters: typeof stele.createRegisters = (...given) => {
      const registers = stele.createRegisters(...given);
      const write = registers.write.bind(registers);
      let last: Promise<unknown> = Promise.resolve();
      const inTurn = (...call: Parameters<typeof write>) => {
        last = last.catch(() => undefined).then(() => write(...call));
        return last;
      };
      return Object.assign(registers, { write: inTurn });
    };
    return { ...stele, createRegisters };
  };
  const differences = await check({ ...SLOW_LINK, workload: 'write', calls: 10 }, { before, after });
  expect(differences.map(({ figure }) => figure)).toContain('ms of the first round');
});

test('a figure is not worse if a run of the earlier build came as far, or if few runs of the later one do', () => {
  const figure = 'failures after the fault';
  expect(isWorse({ figure, before: [0, 0, 0], after: [0, 1, 1] })).toBe(true);
  expect(isWorse({ figure, before: [0, 0, 1], after: [1, 1, 1] })).toBe(false);
  expect(isWorse({ figure, before: [0, 0, 0], after: [0, 0, 9] })).toBe(false);
});
