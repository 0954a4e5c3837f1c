import { expect, test } from 'vitest';
import { type Finding, MissingStream } from '../../../src/node/nats/missing-stream.ts';
import type { StreamPosition } from '../../../src/node/stream/position.ts';
import { StreamMemory } from '../../../src/node/stream/stream-memory.ts';

/** The processes of one member, one after the other, on one file. */
function member() {
  let saved: StreamPosition | undefined;
  const file = {
    read: async () => saved,
    write: async (position: StreamPosition) => {
      saved = position;
    },
  };
  return (isConnected = true) => {
    const memory = new StreamMemory(file);
    const troubles: string[] = [];
    const around = { prefix: 'register', memory, clock: { now: () => 0 }, isConnected: () => isConnected };
    const stream = new MissingStream({ ...around, onTrouble: (what) => troubles.push(what) });
    /** Takes the findings as `NatsDecisionsStream` does, and returns whether the stream is missing after each. */
    const look = async (...findings: readonly Finding[]) => {
      const missing: boolean[] = [];
      for (const finding of findings) {
        if (finding !== 'no-answer') await memory.remember(finding === 'found' ? {} : undefined);
        await stream.note(finding);
        missing.push(stream.isMissing);
      }
      return missing;
    };
    return { look, troubles };
  };
}

test('a cluster that never had a stream misses none', async () => {
  const { look, troubles } = member()();
  expect([await look('none', 'none', 'no-answer'), troubles]).toEqual([[false, false, false], []]);
});

test('a stream is missing from the second failure in a row, also after restarts, until one is found', async () => {
  const start = member();
  const first = start();
  expect(await first.look('found', 'no-answer', 'found', 'none')).not.toContain(true);
  expect(await first.look('none', 'none')).toEqual([true, true]);
  expect(first.troubles).toEqual([expect.stringContaining('register_decided is gone')]);
  expect(await start().look('none', 'none', 'found')).toEqual([false, true, false]);
});

test('requests without NATS say nothing about the stream', async () => {
  expect(await member()(false).look('found', 'no-answer', 'no-answer')).not.toContain(true);
});
