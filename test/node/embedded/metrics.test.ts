import { spawnSync } from 'node:child_process';
import { readFile } from 'node:fs/promises';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { measureProcess } from '../../../src/cli/http.ts';
import { createRegisters } from '../../../src/index.ts';
import type { SteleNode } from '../../../src/node/index.ts';
import { Embedding } from '../../support/embedding.ts';
import { PATIENT } from '../../support/patient.ts';
import { need } from '../../support/programs.ts';
import { undo } from '../../support/undo.ts';
import { namesIn, seriesIn } from '../observe/series.ts';

let embedding: Embedding;
let node: SteleNode;

beforeAll(async () => {
  embedding = await Embedding.begin();
  const connection = await embedding.connect();
  ({ node } = await embedding.node(connection));
  const registers = createRegisters(await embedding.connect(), PATIENT);
  // One alone is sent in a message of its own, and those together in a batch.
  await registers.write('metrics.alone', 1);
  await registers.write('metrics.alone', 2);
  await Promise.all(Array.from({ length: 20 }, (_, index) => registers.write(`metrics.${index}`, index)));
  await registers.read('metrics.alone');
  await registers.read('metrics.none');
  const tooLarge = await connection.request('register.write.large', new Uint8Array(65_537), { timeout: 10_000 });
  expect(tooLarge.headers?.get('Nats-Service-Error-Code')).toBe('413');
});

afterAll(() => embedding?.end());

test('the metrics agree with the load', async () => {
  const series = seriesIn(await node.metrics());
  const sum = (name: string, ...labels: string[]) =>
    [...series].reduce(
      (total, [key, value]) =>
        key.startsWith(`${name}{`) && labels.every((label) => key.includes(label)) ? total + value : total,
      0,
    );
  expect(sum('stele_requests_total', 'op="write"', 'outcome="won"')).toBe(21);
  expect(sum('stele_requests_total', 'form="batch"', 'outcome="won"')).toBeGreaterThan(0);
  expect(sum('stele_requests_total', 'outcome="lost"')).toBe(1);
  expect(sum('stele_requests_total', 'outcome="decided"')).toBe(1);
  expect(sum('stele_requests_total', 'outcome="empty"')).toBe(1);
  expect(sum('stele_refused_total', 'reason="size"')).toBe(1);
  expect(sum('stele_refused_total')).toBe(1);
  expect(sum('stele_request_duration_seconds_count')).toBe(25);
  expect(sum('stele_request_duration_seconds_bucket', 'le="+Inf"')).toBe(25);
  expect(sum('stele_decided_total', 'way="opening"')).toBe(21);
  expect(sum('stele_published_total', 'result="published"')).toBe(21);
  expect(sum('stele_registers')).toBe(21);
  expect(sum('stele_commit_registers_sum')).toBe(21);
  expect(sum('stele_commits_total')).toBe(sum('stele_commit_duration_seconds_count'));
  expect(sum('stele_quorum')).toBe(1);
  expect(sum('stele_disk_free_bytes')).toBeGreaterThan(0);
});

test('no name of a register is in them', async () => {
  expect(await node.metrics()).not.toMatch(/metrics\.|this cluster only|large/);
});

test('Prometheus finds nothing wrong with their names and format', async () => {
  need('promtool');
  const input = (await node.metrics()) + measureProcess()();
  expect(spawnSync('promtool', ['check', 'metrics'], { input, encoding: 'utf8' })).toMatchObject({
    status: 0,
    stdout: '',
    stderr: '',
  });
});

test('docs/METRICS.md names every metric, and no other', async () => {
  const page = await readFile(new URL('../../../docs/METRICS.md', import.meta.url), 'utf8');
  const documented = [...page.matchAll(/^\| `(\w+)` \| (?:counter|gauge|histogram|summary)\b/gm)].map(
    ([, name]) => name,
  );
  const exposed = namesIn((await node.metrics()) + measureProcess()());
  const ofBackups = await readFile(new URL('../../../deploy/backup.sh', import.meta.url), 'utf8');
  const written = Array.from(ofBackups.matchAll(/# TYPE (\w+)/g), ([, name]) => name);
  expect(documented.sort()).toEqual([...exposed, ...written].sort());
});

test('they have the schema that the store has now, also after its member has stopped', async () => {
  const own = await Embedding.begin();
  undo.add(() => own.end());
  const { node } = await own.node(await own.connect(), { settings: { joinListenMs: 1 } });
  const info = /^stele_build_info\{.*version="[^"]+",node="[^"]+",schema="(\d*)".*\} 1$/m;
  const schema = async () => info.exec(await node.metrics())?.[1];
  await expect.poll(schema).toBe('4');
  const registers = createRegisters(await own.connect(), PATIENT);
  await registers.retire('old');
  await expect.poll(schema).toBe('6');
  await registers.retire('pay', { keep: '1h' });
  await expect.poll(schema).toBe('7');
  await node.drain();
  expect(await schema()).toBe('7');
});

test('they count the rules of retirement, and the refusals of retired names', async () => {
  const connection = await embedding.connect();
  const request = (subject: string) => connection.request(subject, '{}', { timeout: 30_000 });
  await expect
    .poll(async () => (await request('$RETIRE.register.@.metrics')).json())
    .toMatchObject({ outcome: 'retired' });
  await request('register.read.metrics.alone');
  const text = await node.metrics();
  expect(text).toMatch(/^stele_retirement_rules\{.*\} 1$/m);
  expect(text).toMatch(/^stele_retirement_entries\{.*\} 1$/m);
  expect(text).toMatch(/^stele_refused_total\{.*reason="retired".*\} 1$/m);
  await expect.poll(() => node.metrics()).toMatch(/^stele_retirement_erased_entries\{.*\} 1$/m);
  expect(await node.metrics()).toMatch(/^stele_erased_registers_total\{.*\} 21$/m);
});
