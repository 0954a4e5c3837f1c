import { setTimeout as sleep } from 'node:timers/promises';
import { expect, onTestFinished, test, vi } from 'vitest';
import { Tasks } from '../../../src/node/roles/proposer/tasks.ts';
import { Journal } from '../../../src/store/journal/journal.ts';
import { Embedding, troublesIn } from '../../support/embedding.ts';
import { settleWrite } from '../../support/raw.ts';
import { undo } from '../../support/undo.ts';

const COMMIT_MS = 100;

/** Publishes writes to a member that commits one in a tenth of a second, and drains it. */
async function drainAfter(writes: number, drainTimeoutMs: number) {
  const embedding = await Embedding.begin();
  undo.add(() => embedding.end());
  const nats = await embedding.connect();
  const { node, events } = await embedding.node(nats, { settings: { drainTimeoutMs, pendingOperationsMax: 2 } });
  await settleWrite(nats, 'first', 'v', 'op');
  const before = node.status().registers;
  const { append } = Journal.prototype;
  const slow = vi.spyOn(Journal.prototype, 'append').mockImplementation(async function (this: Journal, blocks) {
    await sleep(COMMIT_MS);
    await append.call(this, blocks);
  });
  onTestFinished(() => slow.mockRestore());
  for (let at = 0; at < writes; at += 1) nats.publish(`register.write.published.${at}`, 'v');
  await nats.flush();
  await node.drain();
  return { written: node.status().registers - before, troubles: troublesIn(events).join('\n') };
}

test('a drain finishes the published writes that still wait', async () => {
  expect(await drainAfter(15, 120_000)).toEqual({ written: 15, troubles: expect.not.stringContaining('Dropped') });
});

test('a drain ends at its timeout, and reports the writes that it drops', async () => {
  const { written, troubles } = await drainAfter(200, 600);
  expect(written).toBeLessThan(200);
  expect(troubles).toMatch(/Dropped \d+ write requests.*This member stopped/);
});

test('a drain counts every published write that got no votes, and none as refused for overload', async () => {
  const embedding = await Embedding.begin();
  undo.add(() => embedding.end());
  const nats = await embedding.connect();
  const { node, events } = await embedding.node(nats, { settings: { drainTimeoutMs: 50, pendingOperationsMax: 100 } });
  await settleWrite(nats, 'first', 'v', 'op');
  const stalled = vi.spyOn(Tasks.prototype, 'write').mockReturnValue();
  onTestFinished(() => stalled.mockRestore());
  nats.publish('register.write', JSON.stringify(['a', 'b'].map((register) => ({ register, value: 1 }))));
  for (let at = 0; at < 198; at += 1) nats.publish(`register.write.published.${at}`, 'v');
  await nats.flush();
  await node.drain();
  expect(troublesIn(events).filter((line) => line.startsWith('Dropped'))).toEqual([
    expect.stringMatching(/^Dropped 150 write requests .* This member stopped/),
    expect.stringMatching(/^Dropped 50 writes .*\(200 so far\).* This member stopped/),
  ]);
  expect(await node.metrics()).toMatch(/"busy".* 0$/m);
});
