import { describe, expect, test, vi } from 'vitest';
import { RefusedError, RetiredError, UnknownOutcomeError } from '../../../src/index.ts';
import { runOnce } from '../../../src/recipes/index.ts';
import { createMemoryRegisters } from '../../../src/testing/index.ts';
import { sample } from '../../support/long.ts';
import { undo } from '../../support/undo.ts';
import { caught, FAULTS, mustNotRun, NOTHING_STARTED, startWorld } from './outage.ts';

const WAITING = { timeoutMs: 60_000 };
const BYTES = Buffer.of(255, 0);

const ENDINGS = [
  ['a result', () => ({ pages: 12 }), { pages: 12 }],
  ['bytes', () => BYTES, BYTES],
  ['an error', () => Promise.reject(new Error('no paper')), new Error('no paper')],
  [
    'too large a result',
    () => 'x'.repeat(70_000),
    expect.objectContaining({ message: expect.stringMatching(/ran.*larger than a register/) }),
  ],
] as const;

const CASES = ENDINGS.flatMap(([what, ending, told]) => FAULTS.map((fault) => ({ fault, what, ending, told })));

test.each(sample(CASES, 3))('everybody gets $what, although $fault went down', async ({ fault, ending, told }) => {
  const { registers, other, begin } = await startWorld(fault);
  expect(await caught(runOnce<unknown>(registers, 'job', 'a', () => begin(2).then<unknown>(ending)))).toEqual(told);
  expect(await caught(runOnce(other, 'job', 'b', mustNotRun, WAITING))).toEqual(told);
});

test.each(sample(FAULTS.toReversed(), 1))('a signal ends the wait for %s, but not the tries', async (fault) => {
  const { registers, other, begin, end } = await startWorld(fault);
  const caller = new AbortController();
  const work = () => begin().then(() => caller.abort() ?? 'done');
  const error = await caught(runOnce(registers, 'job', 'a', work, { signal: caller.signal }));
  expect(error).toMatchObject({ code: 'STELE_UNKNOWN', message: expect.stringContaining('job.ended') });
  await end();
  expect(await runOnce(other, 'job', 'b', mustNotRun, WAITING)).toBe('done');
});

test('a closed connection ends the tries, with an error that says that the job ran', async () => {
  const { registers, connection } = await startWorld('the members');
  const error = await caught(runOnce(registers, 'job', 'a', () => connection.close()));
  expect(error).toBeInstanceOf(UnknownOutcomeError);
  expect(error).toMatchObject({ cause: expect.any(RefusedError), message: expect.stringMatching(/job ran.*closed/) });
  expect(String(error)).not.toMatch(NOTHING_STARTED);
});

test('the worker needs no read for its own bytes', async () => {
  const { registers, begin } = await startWorld('the members');
  const { write } = registers;
  registers.write = (name, ...rest) => write(name, ...rest).finally(() => name === 'job.ended' && begin());
  expect(await runOnce(registers, 'job', 'a', async () => BYTES)).toStrictEqual(BYTES);
});

describe('in memory', () => {
  function create() {
    const registers = createMemoryRegisters({ timeoutMs: 30_000 });
    undo.add(() => registers[Symbol.asyncDispose]());
    return registers;
  }

  test.each(['job.ended.bytes', 'job.ended'])('bytes keep their class if %s is written unheard', async (pattern) => {
    const registers = create();
    registers.failNextWrite({ outcome: 'unknown', takesEffect: true, pattern });
    expect(await runOnce(registers, 'job', 'a', async () => BYTES)).toStrictEqual(BYTES);
    expect(await runOnce(registers, 'job', 'b', mustNotRun)).toStrictEqual(BYTES);
  });

  test('the call of the worker ends in a long outage, and its result is written later', async () => {
    const registers = create();
    const write = registers.write.bind(registers);
    const work = async () => {
      for (const _ of [1, 2]) registers.failNextWrite({ outcome: 'refused' });
      vi.spyOn(registers, 'write').mockImplementationOnce((...call) =>
        write(...call).finally(() => registers.passTime(30_000)),
      );
      return 'done';
    };
    await expect(runOnce(registers, 'job', 'a', work)).rejects.toThrow(UnknownOutcomeError);
    expect(await runOnce(registers, 'job', 'b', mustNotRun, WAITING)).toBe('done');
  });

  test('a proxy that expects only names for keys does not turn a retry into a failure of the job', async () => {
    const registers = create();
    const traced = new Proxy(registers, {
      get(target, key) {
        const member = Reflect.get(target, `${key as string}`);
        return typeof member === 'function' ? member.bind(target) : member;
      },
    });
    const work = async () => registers.failNextWrite({ outcome: 'refused' }) ?? 42;
    expect(await runOnce(traced, 'job', 'a', work)).toBe(42);
  });

  test('the tries end when the job is retired', async () => {
    const registers = create();
    const work = async () => {
      await registers.retire('job');
      registers.failNextWrite({ outcome: 'refused' });
    };
    await expect(runOnce(registers, 'job', 'a', work)).rejects.toThrow(RetiredError);
  });
});
