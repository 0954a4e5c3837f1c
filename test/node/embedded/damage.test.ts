import { expect, test, vi } from 'vitest';
import type { MemberEvent } from '../../../src/node/index.ts';
import { SqliteStore } from '../../../src/store/sqlite-store.ts';
import { Embedding, troublesIn } from '../../support/embedding.ts';
import { undo } from '../../support/undo.ts';

// Real damage needs a large store: see "an old block is damaged" in `test/deploy/signals/faults.ts`.
test('damage that the store reports reaches the status, the metrics, and listeners that come later', async () => {
  const embedding = await Embedding.begin();
  undo.add(() => embedding.end());
  const { node } = await embedding.node(await embedding.connect());
  await expect.poll(() => node.status().state).toBe('serving');
  expect(await node.metrics()).toMatch(/^stele_store_damaged\S* 0$/m);
  const damage = vi.spyOn(SqliteStore.prototype, 'damage', 'get').mockReturnValue('Commit 7 is damaged.');
  undo.add(() => damage.mockRestore());
  expect(node.status()).toMatchObject({ state: 'serving', storeDamaged: true });
  expect(await node.metrics()).toMatch(/^stele_store_damaged\S* 1$/m);
  for (const _ of ['the first listener', 'a later one']) {
    const events: MemberEvent[] = [];
    node.subscribe((event) => void events.push(event));
    await expect.poll(() => JSON.stringify(troublesIn(events))).toMatch(/Commit 7 is damaged.*Replace its store/);
  }
});
