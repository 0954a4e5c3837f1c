import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { NatsConnection } from 'nats';
import { expect } from 'vitest';
import { removeStore } from '../../src/cli/admin/change/forget.ts';
import { makeLearner } from '../../src/cli/admin/change/learner.ts';
import { subjectsOf } from '../../src/common/contract/subjects.ts';
import { createRegisters } from '../../src/index.ts';
import { createNode, initStore, type MemberEvent, type NodeOptions } from '../../src/node/index.ts';
import { connectTo } from '../support/connect.ts';
import { LASTING, troublesIn } from '../support/embedding.ts';
import { natsServer, temporaryDirectory } from '../support/host.ts';
import { longTest } from '../support/long.ts';
import { SecuredNats } from '../support/secured-nats.ts';
import { undo } from '../support/undo.ts';
import { openWire } from '../support/wire.ts';

const MEMBERS = ['n1', 'n2', 'n3'];
const MAPPINGS = join(import.meta.dirname, '../../deploy/groups/mappings.conf');

/** Embeds a member on a connection of its own. It gets a new store, unless the options name one. */
async function embed(member: string, nats: NatsConnection, options: Partial<NodeOptions> = {}) {
  const { dataDir = await temporaryDirectory() } = options;
  if (options.dataDir === undefined) await initStore({ dataDir, member, members: MEMBERS });
  const node = await createNode({ nats, ...options, dataDir });
  undo.add(() => nats.close().then(() => node.done.catch(() => undefined)));
  const events: MemberEvent[] = [];
  node.subscribe((event) => void events.push(event));
  const { subscriptions } = (nats as unknown as { protocol: { subscriptions: { size(): number } } }).protocol;
  return { node, nats, events, hasWeight: () => subscriptions.size() >= 45 };
}

longTest(
  'with the shipped roles, members keep their weight through a change, retire, serve an observer and drain',
  async () => {
    const secured = await SecuredNats.start();
    undo.add(() => secured.stop());
    const [n1, n2, n3] = await Promise.all(MEMBERS.map(async (id) => embed(id, await secured.connect(id))));
    if (n1 === undefined || n2 === undefined || n3 === undefined) throw new Error('A member is missing.');
    const registers = createRegisters(await secured.connect('admin'), { timeoutMs: 30_000, cacheBytesMax: 1_024 });
    await registers.write('orders.1', 1);
    const [operator, dataDir] = [await secured.connect('operator'), await temporaryDirectory()];
    const where = { prefix: 'register', inboxPrefix: '_INBOX.operator' };
    await makeLearner(operator, where, { member: 'observer', dataDir });
    const observer = await embed('observer', await secured.connect('observer'), { dataDir, observer: true });
    // NATS keeps the subscriptions of a silent member.
    const ghost = await secured.connect('n3');
    for (const { subject, queue } of Object(n3.nats).protocol.subscriptions.all()) {
      if (!queue) ghost.subscribe(subject, { callback: () => undefined });
    }
    await n3.nats.close();
    await expect.poll(() => [n1.hasWeight(), n2.hasWeight()]).toEqual([true, true]);

    await operator.request(subjectsOf().changeOf('n1'), JSON.stringify({ epoch: 0, remove: [], add: [], home: 'n2' }));
    await expect.poll(() => n2.node.status()).toMatchObject({ epoch: 1, takesWrites: true });
    expect([n1.hasWeight(), n2.hasWeight(), observer.hasWeight()]).toEqual([true, true, false]);
    expect(await registers.write('orders.2', 2)).toMatchObject({ outcome: 'won' });
    await registers.retire('orders.1');
    const readMore = async () => {
      expect(await registers.read('orders.none')).toBeUndefined();
      return await observer.node.metrics();
    };
    await expect.poll(readMore).toMatch(/^stele_requests_total\{.*outcome="empty".*\} [1-9]/m);
    await expect.poll(() => observer.node.status().retirement?.erasedEntries).toBe(1);
    await observer.node.drain();
    await expect.poll(() => n1.node.status().absent).toMatchObject([{ member: 'observer', erasedEntries: 1 }]);
    await removeStore(operator, 'observer', { ...where, timeoutMs: 30_000, tell: () => undefined });
    expect([n1.node.status().absent, n2.node.status().absent]).toEqual([undefined, undefined]);
    await n2.node.drain();
    expect(n2.hasWeight()).toBe(false);
    await expect.poll(n1.hasWeight).toBe(false);
    expect(troublesIn([...n1.events, ...n2.events]).filter((what) => /permit|refused/.test(what))).toEqual([]);
  },
);

longTest('in a group behind mappings, a silent home gets few writes', async () => {
  const server = await natsServer((await readFile(MAPPINGS, 'utf8')).replaceAll('partition(3,', 'partition(1,'));
  const wire = await openWire(server.port);
  const start = async (id: string) =>
    embed(id, await connectTo(id === 'n1' ? wire.url : server.url, LASTING), { prefix: 'stele.0' });
  const [, ...healthy] = await Promise.all(MEMBERS.map(start));
  const client = await connectTo(server.url);
  await createRegisters(client, { timeoutMs: 30_000 }).write('a.first', 1);
  wire.hold();
  await expect.poll(() => healthy.every(({ hasWeight }) => hasWeight())).toBe(true);
  const write = (_: unknown, at: number) => client.request(`register.write.a.${at}`, 'v', { timeout: 10_000 });
  const results = await Promise.allSettled(Array.from({ length: 400 }, write));
  expect(results.filter(({ status }) => status === 'rejected').length / results.length).toBeLessThan(0.18);
  wire.heal();
});
