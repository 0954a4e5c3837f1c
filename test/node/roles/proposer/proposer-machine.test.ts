import { expect, test } from 'vitest';
import { createActor, SimulatedClock } from 'xstate';
import {
  type ProposerEvent,
  type ProposerWork,
  proposerMachine,
} from '../../../../src/node/roles/proposer/proposer-machine.ts';
import { Worker } from '../../../../src/node/roles/workers.ts';

/** One worker of a proposer, whose batches write down what they are asked to do. */
function world() {
  const clock = new SimulatedClock();
  const log: string[] = [];
  const free: Worker<ProposerWork>[] = [];
  const only = new Worker('proposer', proposerMachine, free);
  free.push(only);
  const actor = createActor(proposerMachine, { clock, input: { worker: only } }).start();
  only.child.attach(actor);
  /** Begins a batch. @returns what tells its worker of its verdicts. */
  const begin = (name: string, { isFastPath = false, isBound = true } = {}) => {
    const worker = free.pop();
    if (worker === undefined) throw new Error('no worker is free');
    const work: ProposerWork = {
      pauseMs: 400,
      shouldGiveUp: true,
      sendSentinel: () => log.push(`sentinel ${name}`),
      isFastPath,
      isBound,
      prepare: () => log.push(`prepare ${name}`),
      accept: () => log.push(`accept ${name}`),
      report: () => {
        log.push(`report ${name}`);
        worker.release();
      },
    };
    void worker.run(work, { type: 'PROPOSE' });
    return (type: ProposerEvent['type']) => worker.notify(work, { type });
  };
  return { clock, log, begin, state: () => actor.getSnapshot().value };
}

test('a batch is the textbook: prepare, accept, report', () => {
  const { log, begin, state } = world();
  const tell = begin('a');
  expect(state()).toBe('preparing');
  tell('PROMISED');
  expect(state()).toBe('accepting');
  tell('ACCEPTED');
  expect(state()).toBe('idle');
  expect(log).toEqual(['prepare a', 'accept a', 'report a']);
});

test('a batch of round 0 starts in accepting', () => {
  const { log, begin, state } = world();
  begin('a', { isFastPath: true });
  expect(state()).toBe('accepting');
  expect(log).toEqual(['accept a']);
});

test('a batch of which phase 1 bound nothing asks nobody to accept', () => {
  const { clock, log, begin } = world();
  begin('a', { isBound: false })('PROMISED');
  begin('b', { isBound: false });
  clock.increment(400);
  expect(log).toEqual(['prepare a', 'report a', 'prepare b', 'report b']);
});

test('each phase has its own time, and ends when that is over', () => {
  const { clock, log, begin } = world();
  begin('a');
  clock.increment(399);
  expect(log).toEqual(['prepare a']);
  clock.increment(1);
  expect(log).toEqual(['prepare a', 'accept a']);
  clock.increment(399);
  expect(log).toHaveLength(2);
  clock.increment(1);
  expect(log).toEqual(['prepare a', 'accept a', 'report a']);
});

test('promises that come after phase 1 timed out do not end phase 2', () => {
  const { clock, log, begin, state } = world();
  const tell = begin('a');
  clock.increment(400);
  tell('PROMISED');
  expect(state()).toBe('accepting');
  expect(log).toEqual(['prepare a', 'accept a']);
});

test('a worker that has ended is used again, and late verdicts of its earlier batch count for nothing', () => {
  const { log, begin, state } = world();
  const late = begin('a', { isFastPath: true });
  late('ACCEPTED');
  const tell = begin('b');
  late('PROMISED');
  expect(state()).toBe('preparing');
  tell('PROMISED');
  late('ACCEPTED');
  expect(state()).toBe('accepting');
  tell('ACCEPTED');
  expect(log).toEqual(['accept a', 'report a', 'prepare b', 'accept b', 'report b']);
});
