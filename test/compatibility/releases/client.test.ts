import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { createInbox } from 'nats';
import ts from 'typescript';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { createRegisters } from '../../../src/index.ts';
import { startScript } from '../../cli/support.ts';
import { createProject, type Project } from '../../package/project.ts';
import { type Cluster, startCluster } from '../../support/cluster.ts';

const CHILDREN = join(import.meta.dirname, 'children');

/** The programs, and what each printed with the release that it was written for. */
const PROGRAMS = {
  '38a8a40': [
    "won { owner: 'alice' }",
    "{ owner: 'alice' }",
    'won {"at":"1970-01-01T00:00:00.000Z","order":{"total":5}} {"at":"1970-01-01T00:00:00.000Z","order":{"total":5}}',
    'true',
    '2 bob 15 true replica-1',
    "[ 'the value of a', 'the value of b' ]",
    "[ 'NEWS.1 one', 'NEWS.2 two' ]",
  ],
  '60744a5': [
    "[\n  'value is NaN',\n  'value is of class Map',\n  'value is a bigint',\n  'value[0] is undefined'\n]",
    "{ owner: 'alice' }",
    'order-1 4',
    "{ owner: 'account-17', isOurs: true }",
    `[\n  'papers.1 {"text":"one"}',\n  'gap true undefined undefined',\n  'papers.2 {"text":"two"}'\n]`,
  ],
} as const;
const releases = Object.entries(PROGRAMS);

/** Waits until somebody subscribes to decisions, and has had time to read them or to notice that it is connected again. */
async function untilWatched(name: string): Promise<void> {
  const { connection } = cluster;
  const ask = async () => {
    const inbox = connection.subscribe(createInbox(), { callback: () => undefined });
    connection.publish(`register.decided.${name}`, '', { reply: inbox.getSubject() });
    // The server reports "no responders" before it answers the flush.
    await connection.flush().finally(() => inbox.unsubscribe());
    return inbox.getReceived();
  };
  await expect.poll(() => connection.flush().then(ask)).toBe(0);
  await setTimeout(500);
}

let cluster: Cluster;
let project: Project;
beforeAll(async () => {
  project = await createProject();
  cluster = await startCluster();
  await cluster.ready();
});
afterAll(async () => {
  await project?.remove();
  await cluster?.stop();
});

test.each(releases)('a program written for the client of %s compiles', async (release) => {
  const file = `client-${release}.ts`;
  await project.write(file, await readFile(join(CHILDREN, file), 'utf8'));
  const lib = ['lib.es2023.d.ts', 'lib.esnext.disposable.d.ts', 'lib.dom.d.ts'];
  expect(project.compile([file], { module: ts.ModuleKind.NodeNext, lib })).toEqual([]);
});

test.each(releases)('a program written for the client of %s prints what it did', async (release, printed) => {
  const registers = createRegisters(cluster.connection, { timeoutMs: 30_000 });
  await registers.write('leader.epoch-10', { owner: 'alice' });
  await registers.write('orders.10', true, { opId: 'order-1' });
  const running = startScript(join(CHILDREN, `client-${release}.ts`), [], { STELE_NATS: cluster.url });
  // What comes from here on, its loop takes.
  await running.untilPrinted(/the value of b|account-17/);
  const scope = release === '38a8a40' ? 'news' : 'papers';
  await untilWatched(`${scope}.0`);
  await registers.write(`${scope}.1`, { text: 'one' });
  // The server may answer the writer before it sends the decision to the program, and is killed next.
  await untilWatched(`${scope}.0`);
  await cluster.restartNats();
  await untilWatched(`${scope}.0`);
  await registers.write(`${scope}.2`, { text: 'two' });
  const { code, stdout, stderr } = await running.ended;
  // The loop of the first release never reads `type`, so it is warned of the gap that it does not get.
  const warning = /^\(node:\d+\) SteleWarning: A watch may have missed .*\n\(Use `node --trace-warnings.*\n$/;
  expect({ code, stderr }).toEqual({ code: 0, stderr: release === '38a8a40' ? expect.stringMatching(warning) : '' });
  expect(stdout).toBe(`${printed.join('\n')}\n`);
});
