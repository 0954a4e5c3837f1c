import { expect, test } from 'vitest';
import { createActor, SimulatedClock } from 'xstate';
import { type ReaderEvent, type ReaderWork, readerMachine } from '../../../../src/node/roles/reader/reader-machine.ts';
import { Worker } from '../../../../src/node/roles/workers.ts';

/** One worker of a reader, whose batches write down what they are asked to do. */
function world() {
  const clock = new SimulatedClock();
  const log: string[] = [];
  const free: Worker<ReaderWork>[] = [];
  const only = new Worker('reader', readerMachine, free);
  free.push(only);
  const actor = createActor(readerMachine, { clock, input: { worker: only } }).start();
  only.child.attach(actor);
  /** Begins a batch. @returns what tells its worker of its verdicts. */
  const begin = (name: string) => {
    const worker = free.pop();
    if (worker === undefined) throw new Error('no worker is free');
    const work: ReaderWork = {
      pauseMs: 400,
      shouldGiveUp: true,
      sendSentinel: () => log.push(`sentinel ${name}`),
      readGraceMs: 30,
      ask: () => log.push(`ask ${name}`),
      report: () => {
        log.push(`report ${name}`);
        worker.release();
      },
    };
    void worker.run(work, { type: 'READ' });
    return (type: ReaderEvent['type']) => worker.notify(work, { type });
  };
  return { clock, log, begin, state: () => actor.getSnapshot().value };
}

test('a batch that is settled is reported at once', () => {
  const { log, begin, state } = world();
  begin('a')('SETTLED');
  expect(state()).toBe('idle');
  expect(log).toEqual(['ask a', 'report a']);
});

test('a divided majority waits a little for the others, who may settle it', () => {
  const { log, begin, state } = world();
  const tell = begin('a');
  tell('DIVIDED');
  expect(state()).toBe('lingering');
  tell('SETTLED');
  expect(log).toEqual(['ask a', 'report a']);
});

test('a majority that stays divided is reported when the grace is over, and not before', () => {
  const { clock, log, begin } = world();
  begin('a')('DIVIDED');
  clock.increment(29);
  expect(log).toEqual(['ask a']);
  clock.increment(1);
  expect(log).toEqual(['ask a', 'report a']);
});

test('a batch that no majority answers is reported when its time is over, and not before', () => {
  const { clock, log, begin } = world();
  begin('a');
  clock.increment(399);
  expect(log).toEqual(['ask a']);
  clock.increment(1);
  expect(log).toEqual(['ask a', 'report a']);
});

test('a worker that has ended is used again, and late verdicts of its earlier batch count for nothing', () => {
  const { log, begin, state } = world();
  const late = begin('a');
  late('SETTLED');
  const tell = begin('b');
  late('DIVIDED');
  late('SETTLED');
  expect(state()).toBe('asking');
  tell('SETTLED');
  expect(log).toEqual(['ask a', 'report a', 'ask b', 'report b']);
});
