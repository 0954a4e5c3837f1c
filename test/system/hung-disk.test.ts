import { join } from 'node:path';
import type { NatsConnection } from 'nats';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { changeMembers } from '../../src/cli/admin/change/change.ts';
import type { ChangeKind } from '../../src/cli/admin/change/checks.ts';
import { createRegisters } from '../../src/index.ts';
import { createNode, initStore, type SteleNode } from '../../src/node/index.ts';
import { SqliteStore } from '../../src/store/sqlite-store.ts';
import { run } from '../cli/support.ts';
import { Embedding, LASTING } from '../support/embedding.ts';
import { temporaryDirectory } from '../support/host.ts';
import { Undo } from '../support/undo.ts';

const MEMBERS = ['n1', 'n2', 'n3'];
const WRITES = ['save', 'seal', 'enter', 'savePeer', 'flushPeers'] as const;
const undo = new Undo();
const nodes = new Map<string, SteleNode>();
let embedding: Embedding;
let connection: NatsConnection;
/** The member whose disk takes nothing, as that of a frozen file system does. */
let hung: string | undefined;
let onEntered: ((member: string) => void) | undefined;

beforeAll(async () => {
  for (const method of WRITES) {
    const real = SqliteStore.prototype[method] as (...args: never[]) => Promise<void>;
    const spy = vi.spyOn(SqliteStore.prototype, method);
    spy.mockImplementation(async function (this: SqliteStore, ...args: never[]) {
      while (this.identity.member === hung) await new Promise((resolve) => setTimeout(resolve, 50));
      await real.apply(this, args);
      if (method === 'enter') onEntered?.(this.identity.member);
    } as never);
    undo.add(async () => spy.mockRestore());
  }
  embedding = await Embedding.begin();
  undo.add(() => embedding.end());
  connection = await embedding.connect();
  const directory = await temporaryDirectory();
  for (const member of MEMBERS) {
    const dataDir = join(directory, member);
    await initStore({ dataDir, member, members: MEMBERS });
    nodes.set(member, await createNode({ nats: await embedding.connect(LASTING), dataDir }));
  }
  await vi.waitUntil(() => MEMBERS.every((id) => nodes.get(id)?.status().state === 'serving'), { timeout: 30_000 });
  await createRegisters(connection, { timeoutMs: 20_000 }).write('orders.1', 'alice');
  hung = 'n1';
});
afterAll(async () => {
  hung = undefined;
  await undo.all();
});

async function change(kind: ChangeKind, member: string): Promise<string[]> {
  const options = { prefix: 'register', timeoutMs: 20_000, tell: () => undefined };
  return (await changeMembers(connection, kind, member, options)).members.map((one) => one.member);
}

test('a change that needs the member whose disk hangs is refused, and says to stop that first', async () => {
  await expect(change('remove', 'n3')).rejects.toThrow(/The disk of n1 does not answer.*Stop n1 first/);
  // Now it is known, and nothing is begun.
  await expect(change('remove', 'n2')).rejects.toThrow(/The disk of n1 does not answer.*Nothing was changed/);
});

test('status and readiness say that the disk does not answer', async () => {
  const { ready, live } = nodes.get('n1')?.health() ?? {};
  expect(ready?.filter(({ isOk }) => !isOk).map(({ name }) => name)).toEqual(['disk']);
  expect(live?.every(({ isOk }) => isOk)).toBe(true);
  const { stdout } = await run(['status'], { env: { STELE_NATS: embedding.server.url } });
  expect(stdout).toMatch(/^n1 .*its disk has not answered for \d/m);
  expect(stdout).not.toMatch(/^n[23] .*its disk/m);
});

test('the others make another member the home, and take out the one whose disk hangs', async () => {
  // A store shows its new epoch before it has saved its peers. A change that ended then would make the next one fail.
  const states: unknown[] = [];
  onEntered = (member) => {
    const node = nodes.get(member);
    states.push(node?.status().state, node?.health().ready.find(({ name }) => name === 'state')?.found);
  };
  expect(await change('home', 'n2')).toEqual(['n2', 'n1', 'n3']);
  expect(new Set(states)).toEqual(new Set(['joining']));
  expect(await change('remove', 'n1')).toEqual(['n2', 'n3']);
  expect(await createRegisters(connection, { timeoutMs: 20_000 }).read('orders.1')).toBe('alice');
  hung = undefined;
  await expect(nodes.get('n1')?.done).rejects.toThrow(/n1 was removed from the cluster/);
});
