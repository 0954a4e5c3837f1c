import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { parseLine } from '../../src/cli/admin/export/parse-line.ts';
import { formatRule, rulesToWrite } from '../../src/cli/admin/export/rule-lines.ts';
import { createRegisters } from '../../src/client/index.ts';
import { type Retirement, Retirements } from '../../src/common/contract/retirement.ts';
import { startCluster } from '../support/cluster.ts';
import { temporaryDirectory } from '../support/host.ts';
import { undo } from '../support/undo.ts';
import { run } from './support.ts';

const RULES: readonly Retirement[] = [
  { kind: 'name', name: 'orders' },
  { kind: 'number', name: 'log', stem: 'v', before: 5 },
  { kind: 'time', name: 'pay', before: 1_001 },
  { kind: 'keep', name: 'pay', keepMs: 90 * 60_000 },
];
const LINES = [
  '{"retire":"orders"}',
  '{"retire":"log","before":"v5"}',
  '{"retire":"pay","before":"1970-01-01T00:00:01.001Z"}',
  '{"retire":"pay","keep":"90m"}',
];

function tableOf(rules: readonly Retirement[]): Retirements {
  const table = new Retirements();
  table.apply(rules);
  return table;
}

test.each([
  ['>', LINES],
  ['*', LINES.slice(0, 1)],
  ['pay.*', LINES.slice(2)],
  ['orders.eu.>', ['{"retire":"orders.eu"}']],
  ['*.v4', ['{"retire":"orders.v4"}', '{"retire":"log.v4"}']],
  ['log.v5.>', []],
  ['other.>', []],
])('an export of %s carries the rules that concern it', (pattern, lines) => {
  const rules = rulesToWrite(tableOf(RULES), pattern, new Retirements());
  expect(rules.map((rule) => formatRule(rule).trimEnd())).toEqual(lines);
  expect(lines.map((line) => parseLine(Buffer.from(line)))).toEqual(rules.map(({ entry: _, ...rule }) => rule));
});

test('a continued export adds only what has changed, such as a keep that was stopped', () => {
  const stop = { kind: 'keep', name: 'pay', keepMs: null } as const;
  expect(rulesToWrite(tableOf([...RULES, stop]), '>', tableOf(RULES))).toEqual([stop]);
});

test('the export of another group into the same file stops no keep', () => {
  const other: Retirement = { kind: 'name', name: 'users' };
  expect(rulesToWrite(tableOf([other]), '>', tableOf(RULES))).toMatchObject([other]);
});

test('a rule with two marks is refused', () => {
  expect(parseLine(Buffer.from('{"retire":"log","before":"5","before":"50"}'))).toContain(
    '"before" is given more than once',
  );
});

test('a rule with a misspelt mark does not retire the whole name', () => {
  expect(parseLine(Buffer.from('{"retire":"log","befor":"5"}'))).toContain('no option "befor"');
});

test('an import closes the names of an export, and erases nothing without consent', async () => {
  const config = `authorization { users: [{ user: admin, password: admin },
    { user: writer, password: writer, permissions: { publish: "register.>" } }] }`;
  const from = await startCluster({ members: ['n1'] });
  undo.add(() => from.stop());
  const to = await startCluster({ members: ['m1'], config, credentials: 'admin:admin' });
  undo.add(() => to.stop());
  await Promise.all([from.ready(), to.ready()]);
  const [source, target] = [createRegisters(from.connection), createRegisters(to.connection)];
  for (const name of ['log.1', 'log.5', 'log.6']) await source.write(name, name);
  await source.retire('log', { before: 5 });
  await target.write('log.2', 'live');
  await target.retire('log.6');

  const file = join(await temporaryDirectory(), 'all.jsonl');
  expect(await run(['export', '--to', file, '--nats', from.url])).toMatchObject({ code: 0 });
  const lines = (await readFile(file, 'utf8')).trimEnd().split('\n');
  expect(lines.map((line) => JSON.parse(line))).toMatchObject([
    { retire: 'log', before: '5' },
    { register: 'log.5' },
    { register: 'log.6' },
  ]);

  const as = (user: string) => ['--nats', to.url.replace('//', `//${user}:${user}@`)];
  const denied = await run(['import', file, ...as('writer')]);
  expect(denied).toMatchObject({ code: 3, stderr: expect.stringContaining('$RETIRE.register.@.log. Nothing was') });
  const unasked = await run(['import', file, ...as('admin')]);
  expect(unasked).toMatchObject({ code: 2, stderr: expect.stringContaining('such as log.2. Nothing was written.') });
  expect([await target.read('log.2'), await target.read('log.5')]).toEqual(['live', undefined]);

  const input = Buffer.from([...lines, '{"register":"log.1","value":1}'].join('\n'));
  expect(await run(['import', '-', '--yes', ...as('admin')], { input })).toMatchObject({
    code: 2,
    stdout: expect.stringMatching(/^refused {2}log\.6 {2}Register log\.6 is retired/),
    stderr: expect.stringContaining('1 written, 0 already there, 0 with another value, 1 refused, 1 retired by'),
  });
  await expect(target.write('log.1', 'again')).rejects.toMatchObject({ code: 'STELE_RETIRED' });
  expect(await target.read('log.5')).toBe('log.5');
});

test('a time mark has the same form after an export and an import', async () => {
  const cluster = await startCluster({ members: ['n1'] });
  undo.add(() => cluster.stop());
  await cluster.ready();
  const padded = '17'.padStart(26, '0');
  const lines = [
    '{"retire":"new","before":"2026-01-01T00:00:00.000Z","strict":true}',
    '{"retire":"new","keep":"9999d"}',
    '{"retire":"old","before":"2026-01-01T00:00:00.000Z"}',
    '{"retire":"old","keep":"9999d"}',
    `{"register":"new.${padded}","value":1,"opId":"a"}`,
  ];
  const flags = ['--nats', cluster.url, '--timeout', '60000'];
  for (const _ of ['first', 'again']) {
    expect(await run(['import', '-', ...flags], { input: Buffer.from(lines.join('\n')) })).toMatchObject({ code: 0 });
  }
  expect((await run(['export', ...flags])).stdout.trimEnd().split('\n').sort()).toEqual(lines.sort());
  await expect(createRegisters(cluster.connection).read(`old.${padded}`)).rejects.toMatchObject({
    code: 'STELE_RETIRED',
  });
});

test('a time mark of another form than the cluster has retires no live name, and opens no retired one', async () => {
  const cluster = await startCluster({ members: ['n1'] });
  undo.add(() => cluster.stop());
  await cluster.ready();
  const [registers, file] = [createRegisters(cluster.connection), join(await temporaryDirectory(), 'all.jsonl')];
  const imported = async (...lines: object[]) => {
    await writeFile(file, lines.map((line) => JSON.stringify(line)).join('\n'));
    return await run(['import', file, '--nats', cluster.url, '--timeout', '60000']);
  };
  const mark = (retire: string, year: number, strict: boolean) => ({ retire, before: `${year}-01-01`, strict });
  const refusal = (text: string) => ({ code: 2, stderr: expect.stringMatching(`${text}.* Nothing was written`) });
  const [mixedOf2023, other] = ['01HAbcdefghjkmnpqrstvwxyz0', { retire: 'other' }];
  await imported(mark('used', 2020, false), mark('unused', 2020, false), mark('strict', 2020, true));
  await registers.write(`used.${mixedOf2023}`, 'live');

  expect(await imported(other, mark('used', 2025, true))).toMatchObject(refusal(`such as used.${mixedOf2023}`));
  const live = { register: `unused.${mixedOf2023}`, value: 1 };
  expect(await imported(other, mark('unused', 2025, true), live)).toMatchObject(refusal('a live register'));
  expect(await imported(other, mark('strict', 2025, false))).toMatchObject(refusal('could be written again'));
  expect([await registers.read(`used.${mixedOf2023}`), await registers.read('other')]).toEqual(['live', undefined]);
  expect(await imported(mark('unused', 2025, true))).toMatchObject({
    code: 0,
    stderr: expect.stringContaining('warning'),
  });
});
