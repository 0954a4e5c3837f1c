import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import ts from 'typescript';
import { afterAll, beforeAll, expect, test } from 'vitest';
import * as stele from '../../src/index.ts';
import * as node from '../../src/node/index.ts';
import * as recipes from '../../src/recipes/index.ts';
import * as testing from '../../src/testing/index.ts';
import { ROOT } from '../docs/page.ts';
import { createProject, type Project } from './project.ts';

/** A call of each public function, by its name. */
const CALLS = {
  createRegisters: 'stele.createRegisters(nats)',
  encodeToken: "stele.encodeToken('a')",
  decodeToken: "stele.decodeToken('=a')",
  createNode: "node.createNode({ nats, dataDir: 'data' })",
  initStore: "node.initStore({ dataDir: 'data', member: 'n1', members: ['n1'] })",
  createMemoryRegisters: 'testing.createMemoryRegisters()',
  startTestCluster: 'testing.startTestCluster()',
  claim: "recipes.claim(registers, 'a', 'b')",
  commit: "recipes.commit(registers, 'a', Promise.resolve())",
  fateOf: "recipes.fateOf(registers, 'a', 1)",
  currentTerm: "recipes.currentTerm(registers, 'a')",
  elect: "recipes.elect(registers, 'a', 'b')",
  nextTerm: "recipes.nextTerm(registers, 'a', { epoch: 1, leader: 'b' })",
  lead: "recipes.lead(registers, 'a', async (term) => term)",
  listAndWatch: "recipes.listAndWatch(orders, 'orders.>')",
  Cell: "new recipes.Cell<string>(registers, 'a')",
  UniqueKeys: "new recipes.UniqueKeys(registers, 'a')",
  withLock: "recipes.withLock(registers, { scope: 'a', key: 'b' }, (lock) => lock)",
  runOnce: "recipes.runOnce(registers, 'a', 'b', async () => 1)",
  SharedLog: "new recipes.SharedLog<string>(registers, 'a')",
  withIdempotencyKey: "recipes.withIdempotencyKey(registers, 'a', async () => 1)",
  runIdempotent: "recipes.runIdempotent(registers, { scope: 'a', caller: 'b', key: 'c', payload: 1 }, (run) => run)",
  expressIdempotency: 'recipes.expressIdempotency(registers, options)',
  fastifyIdempotency: 'recipes.fastifyIdempotency(registers, options)',
  honoIdempotency: 'recipes.honoIdempotency(registers, options)',
  idempotentEndpoint: 'recipes.idempotentEndpoint(registers, options, () => new Response())',
  idempotentListener: 'recipes.idempotentListener(registers, options, () => undefined)',
  idempotentRunOf: 'recipes.idempotentRunOf({})',
  drainIdempotency: 'recipes.drainIdempotency(registers)',
  problemOf: 'recipes.problemOf(new Error())',
};

const HEAD = `
import type { NatsConnection } from 'nats';
import * as stele from 'stele';
import * as node from 'stele/node';
import * as recipes from 'stele/recipes';
import * as testing from 'stele/testing';

declare const nats: NatsConnection;
declare const registers: stele.RegisterClient;
declare const schema: stele.StandardSchema<{ total: string }, { total: number }>;
declare function resultsOf<Methods>(methods: Methods): Methods[keyof Methods] extends infer Method
  ? Method extends (...given: never[]) => infer Result ? { result: Result } : never
  : never;
const options = { scope: 'a', callerOf: () => 'b' };
const orders = registers.typed('orders', schema);
`;

const METHODS = `
export const ofClient = resultsOf(orders);
export const ofLog = resultsOf(SharedLog);
export const ofCell = resultsOf(Cell);
export const ofKeys = resultsOf(UniqueKeys);
export const ofNode = createNode.then(resultsOf);
export const ofTestRegisters = resultsOf(createMemoryRegisters);
export const ofCluster = startTestCluster.then(resultsOf);
export const values = orders.list('orders.>', { values: true });
export const typedBy = <Schema extends stele.StandardSchema>(given: Schema) => registers.typed('a', given);
`;

let project: Project;
beforeAll(async () => {
  project = await createProject();
});
afterAll(() => project.remove());

async function problemsOf(file: string, text: string): Promise<readonly string[]> {
  await project.write(file, HEAD + text);
  return project.compile([file], { module: ts.ModuleKind.NodeNext, declaration: true });
}

test('the service calls every public function', () => {
  const names = Object.keys({ ...stele, ...node, ...recipes, ...testing }).filter((name) => !name.endsWith('Error'));
  expect(Object.keys(CALLS).sort()).toEqual(names.sort());
});

test('a service can export what each function and method returns', async () => {
  const exports = Object.entries(CALLS).map(([name, call]) => `export const ${name} = ${call};`);
  expect(await problemsOf('service.ts', exports.join('\n') + METHODS)).toEqual([]);
});

test('the client that the manual tells a service to take has the types that the manual uses', async () => {
  const page = await readFile(join(ROOT, 'docs/TEST-YOUR-SERVICE.md'), 'utf8');
  const service = `
export async function serve(client: stele.${/take its client \(`(\w+)`\)/.exec(page)?.[1]}): Promise<number> {
  await client.retire('drafts');
  let sum = (await client.writeMany([{ name: 'a', value: 1 }])).length;
  for await (const { name } of await client.writeMany([])) sum += name.length;
  for await (const { name } of client.list('orders.>')) sum += name.length;
  for await (const item of client.typed('orders', schema).list('orders.>', { values: true })) {
    if (item.outcome === 'failed') throw item.error;
    sum += item.value.total;
  }
  return sum;
}

export const double: Pick<stele.Registers, 'writeMany'> = { async *writeMany() {} };
`;
  expect(await problemsOf('manual.ts', service)).toEqual([]);
});
