import { expect, test } from 'vitest';
import { NOWHERE, type StreamPosition } from '../../../src/node/stream/position.ts';
import { StreamMemory } from '../../../src/node/stream/stream-memory.ts';

test('the position of an earlier release counts as a sighting, until the stream is deleted', async () => {
  const saved: StreamPosition[] = [{ ...NOWHERE, created: 'once', commit: 7 }];
  const start = () => new StreamMemory({ read: async () => saved.at(-1), write: async (one) => void saved.push(one) });
  expect(await start().recall()).toEqual({});
  for (const _ of ['first', 'again']) await start().remember({ domain: 'hub' });
  expect(saved.slice(1)).toMatchObject([{ commit: 7, sighting: { domain: 'hub' } }]);
  await start().remember(undefined);
  expect(await start().recall()).toBeUndefined();
});
