import { expect, test } from 'vitest';
import type { Presence } from '../../../../src/common/ports.ts';
import { ServingPeers } from '../../../../src/node/follow/lists/serving-peers.ts';
import { contextOf } from '../../../support/member/context.ts';
import { processOf, sessionOf } from '../../../support/member/process.ts';

/** The announcement of a process of n2 that started with 5 commits, and has 9. */
function presence(session: string, stage: Presence['stage'] = 'serving', storeId = 'disk-of-n2'): Presence {
  const sender = processOf('n2', { session, storeId, commits: 9 });
  const heartbeat = { credentials: { ...sender, commits: 5 }, members: [], enrolled: true, remembers: [] };
  return { type: 'presence', sender, heartbeat, stage };
}

async function observer() {
  const { context, store } = contextOf();
  await store.savePeer('n2', { storeId: 'disk-of-n2', incarnation: 0, session: '', commits: 0, enrolled: true });
  const limits: string[] = [];
  return {
    limits,
    start: () => new ServingPeers(context, ({ storeId }, commits) => limits.push(`${storeId} ${commits}`)),
  };
}

test('a process counts only once it serves, and only on the known store', async () => {
  const serving = (await observer()).start();
  serving.hear(presence('old copy', 'joining'));
  serving.hear(presence('stranger', 'serving', 'other'));
  serving.hear({ ...presence('unknown'), sender: processOf('n9') });
  expect(serving.sessionOf('n2')).toBeUndefined();
  serving.hear(presence('admitted'));
  expect(serving.sessionOf('n2')).toBe(sessionOf('admitted'));
});

test('each new process limits the position once, also across restarts of the observer', async () => {
  const { start, limits } = await observer();
  for (const session of ['first', 'first', 'second', 'second']) start().hear(presence(session));
  expect(limits).toEqual(['disk-of-n2 9', 'disk-of-n2 5']);
});
