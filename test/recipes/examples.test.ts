import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { startScript } from '../cli/support.ts';
import { blocksOf, startText } from '../docs/page.ts';
import { type Cluster, startCluster } from '../support/cluster.ts';
import { temporaryDirectory } from '../support/host.ts';

const EXAMPLES = join(import.meta.dirname, '../../examples');

let cluster: Cluster;
beforeAll(async () => {
  cluster = await startCluster();
  await cluster.ready();
});
afterAll(() => cluster?.stop());

const start = (name: string, environment = {}) =>
  startScript(join(EXAMPLES, `${name}.ts`), [], { STELE_NATS: cluster.url, ...environment });

/** The lines that an example prints. */
async function linesOf(name: string): Promise<string[]> {
  const { code, stdout, stderr } = await start(name).ended;
  expect({ code, stderr }).toEqual({ code: 0, stderr: '' });
  return stdout.trimEnd().split('\n');
}

const count = (lines: readonly string[], pattern: RegExp) => lines.filter((line) => pattern.test(line)).length;

test('claim: one of ten has the name, and the others say whose it is', async () => {
  const lines = await linesOf('claim');
  const [, owner] = /(\w) {2}★ users\.ada-\d+ is mine/.exec(lines.join('\n')) ?? [];
  expect(lines).toHaveLength(10);
  expect(count(lines, new RegExp(`taken by ${owner}$`))).toBe(9);
});

test('idempotency-key: four clicks, one receipt', async () => {
  const receipts = (await linesOf('idempotency-key')).flatMap((line) => /: (\{.*)/.exec(line)?.[1] ?? []);
  expect(receipts).toHaveLength(4);
  expect(new Set(receipts).size).toBe(1);
});

test('run-once: one of four sends the report, and all know it', async () => {
  const lines = await linesOf('run-once');
  const [, sender] = /^(\S+) sends the report/.exec(lines[0] ?? '') ?? [];
  expect(count(lines, /sends the report/)).toBe(1);
  expect(count(lines, new RegExp(`knows: 12 pages, sent by ${sender}$`))).toBe(4);
});

test('leader: one of two processes works, and the other takes over after Ctrl-C', async () => {
  const first = start('leader');
  onTestFinished(() => void first.process.kill('SIGKILL'));
  await first.untilPrinted(/works in epoch 1/);
  const second = start('leader');
  onTestFinished(() => void second.process.kill('SIGKILL'));
  await second.untilPrinted(/campaigns/);
  first.process.kill('SIGINT');
  expect(await first.ended).toMatchObject({ code: 0, stderr: '' });
  await second.untilPrinted(/works in epoch 2/);
  second.process.kill('SIGINT');
  expect(await second.ended).toMatchObject({ code: 0, stderr: '', stdout: expect.not.stringContaining('epoch 1') });
});

test('commit: both services do the same', async () => {
  expect(await linesOf('commit')).toEqual([
    'both are prepared',
    ...Array(2).fill(expect.stringContaining('carries it out')),
    'the card is declined',
    ...Array(2).fill(expect.stringContaining('undoes it')),
    'the coordinator dies',
    ...Array(2).fill(expect.stringContaining('undoes it')),
  ]);
});

test('shared-log: all entries are there, and the holes are filled', async () => {
  const lines = await linesOf('shared-log');
  expect(lines.map((line) => Number.parseInt(line, 10))).toEqual(lines.map((_, position) => position));
  expect(count(lines, /(ann|bob|cy) (takes|pays) \d/)).toBe(18);
  expect(count(lines, /dan pays/)).toBe(2);
  expect(count(lines, /a hole, filled/)).toBe(2);
});

test('microservice: it and its member answer $SRV.PING, and it ends at Ctrl-C', async () => {
  const running = start('microservice', { STELE_DATA: join(await temporaryDirectory(), 'signup') });
  await running.untilPrinted(/Ctrl-C/);
  running.process.kill('SIGINT');
  const { code, stdout, stderr } = await running.ended;
  expect({ code, stderr }).toEqual({ code: 0, stderr: '' });
  const lines = stdout.split('\n');
  expect(count(lines, /^ {2}register /)).toBe(cluster.members.length + 1);
  expect(count(lines, /^ {2}signup 1\.0\.0 /)).toBe(1);
  expect(count(lines, /"owner":"account-1","isOurs":(true|false)/)).toBe(2);
});

test('the leader of the recipes leaves as the guide says, and its wait for the next term harms nobody', async () => {
  const [head = '', leader = ''] = blocksOf('docs/RECIPES.md', 'ts').filter((block) =>
    /connect\(|nextTerm/.test(block),
  );
  const stop = blocksOf('docs/GUIDE.md', 'ts').find((block) => block.includes('asyncDispose')) ?? '';
  expect([leader, stop]).toEqual([expect.stringContaining('nextTerm('), expect.stringContaining('nats.close()')]);
  const waits = `registers.waitFor('never');\nregisters.waitFor('never', { timeoutMs: 600_000 });\n`;
  const [waiting, abort = ''] = leader.split(/^(?=leaving\.abort)/m);
  expect(abort).toContain('await isOver');
  for (const end of [stop, 'await nats.close();', 'await nats.drain();']) {
    const text = [head, waiting, waits, end].join('\n').replace('nats://127.0.0.1:4222', cluster.url);
    const { code, stderr } = await (await startText(text.replaceAll("'shipping'", `'shipping-${end.length}'`))).ended;
    expect({ code, stderr }).toEqual({ code: 0, stderr: '' });
  }
});

test('every example is run here', async () => {
  const names = (await readdir(EXAMPLES)).filter((name) => name.endsWith('.ts'));
  const tested = ['claim', 'idempotency-key', 'run-once', 'leader', 'commit', 'shared-log', 'microservice'];
  // These have tests of their own, which kill them.
  tested.push('idempotent-endpoint', 'nightly-job', 'live-config', 'sign-up', 'lock');
  expect(names.sort()).toEqual(tested.map((name) => `${name}.ts`).sort());
});
