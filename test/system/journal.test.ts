import { afterAll, beforeAll, expect, test } from 'vitest';
import { createRegisters } from '../../src/client/index.ts';
import { subjectsOf } from '../../src/common/contract/subjects.ts';
import { type Cluster, startCluster } from '../support/cluster.ts';
import { fill } from '../support/fill.ts';
import { pullJournal, pullUntil } from '../support/journal.ts';

let cluster: Cluster;
beforeAll(async () => {
  cluster = await startCluster();
  await cluster.ready();
});
afterAll(() => cluster?.stop());

test('a member sends its whole journal to a tool, which can go on from any page', async () => {
  const registers = createRegisters(cluster.connection, { timeoutMs: 30_000 });
  const large = new Uint8Array(65_536).fill(7);
  const names = Array.from({ length: 3_000 }, (_, at) => `journal.${at}`);
  await fill(registers, names);
  await Promise.all(names.slice(0, 20).map((name) => registers.write(`${name}.large`, large)));

  const pages = await pullUntil(cluster.connection, 'n2', names.length + 20);
  const pulled = new Map(pages.flatMap(({ registers }) => registers.map((register) => [register.name, register])));
  const heldOf = (name: string) => Buffer.from(pulled.get(name)?.accepted?.proposal.value ?? []);
  expect(pages.length).toBeGreaterThan(3);
  for (const name of names) expect(heldOf(name).toString()).toBe(JSON.stringify(name));
  // Whole values in a failure's message would fill the log.
  for (const name of names.slice(0, 20)) expect(heldOf(`${name}.large`).equals(large), name).toBe(true);

  const [first] = pages;
  const rest: string[] = [];
  for await (const page of pullJournal(cluster.connection, subjectsOf(), 'n2', first?.next))
    rest.push(...page.registers.map(({ name }) => name));
  expect(new Set([...(first?.registers ?? []).map(({ name }) => name), ...rest])).toEqual(new Set(pulled.keys()));
});
