import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { headers } from 'nats';
import { describe, expect, test, vi } from 'vitest';
import { type RegisterClient, RetiredError } from '../../../../src/index.ts';
import { initStore } from '../../../../src/node/index.ts';
import * as recipes from '../../../../src/recipes/index.ts';
import { run } from '../../../cli/support.ts';
import { temporaryDirectory } from '../../../support/host.ts';
import { LAST_VERSION } from '../../releases/last-release.ts';
import { type Contents, contentsOf, type RecordedStream, show } from './contents.ts';
import { RECORDINGS, startSite, unpacked } from './recordings.ts';

/** A time mark takes this for a ULID of 1970, unless it is strict. */
const PADDED = `events.${'17'.padStart(26, '0')}`;

test('the last release has its recording', () => {
  expect(RECORDINGS.map(({ version }) => version)).toContain(LAST_VERSION);
});

describe.each(RECORDINGS)('of release $version', ({ pathOf, expected, isBefore }) => {
  /** Checks every register with its operation id, and each kind of rule. */
  async function expectWhole(registers: RegisterClient, contents = expected.registers): Promise<void> {
    expect(await contentsOf(registers)).toEqual(contents);
    for (const name of ['people.7.address', 'ledger.0', 'events.2020-01-01'])
      await expect(registers.read(name), name).rejects.toThrow(RetiredError);
    expect(await registers.read(PADDED).catch((error) => RetiredError.is(error))).toBe(isBefore('0.3.0') || undefined);
  }

  async function fromStore(): Promise<RegisterClient> {
    const { registers, serve } = await startSite();
    await serve(await unpacked(pathOf('member.tar.gz')));
    return registers;
  }

  async function fromBackups(...files: string[]): Promise<RegisterClient> {
    const dataDir = join(await temporaryDirectory(), 'a1');
    const flags = ['--id', 'a1', '--members', 'a1', '--data', dataDir, '--accept-loss'];
    expect(await run(['restore', ...files.map(pathOf), ...flags])).toMatchObject({ code: 0 });
    const { registers, serve } = await startSite();
    await serve(dataDir);
    return registers;
  }

  test('the store is whole, and the recipes find their results in it', async () => {
    const registers = await fromStore();
    await expectWhole(registers);
    const work = vi.fn(async () => 'again');
    const call = (key: string, payload = 5) =>
      recipes.runIdempotent(registers, { scope: 'payments', caller: 'ada', key, payload }, work);
    const job = (name: string) => recipes.runOnce(registers, `jobs.${name}`, 'another', work);
    const bytes = Buffer.from('{"error":1}');

    expect(await call('json')).toMatchObject({ result: { paid: 20 }, attempt: 1, isReplay: true });
    expect((await call('bytes')).result).toStrictEqual(isBefore('0.5.0') ? new Uint8Array(bytes) : bytes);
    await expect(call('json', 6)).rejects.toThrow(recipes.KeyReusedError);
    expect(await job('json')).toEqual({ paid: 20 });
    await expect(job('failed')).rejects.toThrow('no paper');
    if (isBefore('0.3.0')) await expect(job('bytes')).rejects.toThrow('Its result could not be kept');
    else expect(await job('bytes')).toStrictEqual(isBefore('0.5.0') ? bytes.toJSON() : bytes);
    expect(await recipes.withIdempotencyKey(registers, 'keys.1', work)).toBe('receipt');
    expect(work).not.toHaveBeenCalled();
    expect(await recipes.claim(registers, 'users.ada', 'account-2')).toEqual({ owner: 'account-1', isOurs: false });
    expect(await recipes.fateOf(registers, 'transactions.1', 60_000)).toBe('committed');

    const log = new recipes.SharedLog(registers, 'ledger');
    expect(await log.append(['third'])).toEqual([3]);
    const entries: unknown[] = [];
    for await (const { position, entry } of log.read()) entries.push([position, entry]);
    expect(entries).toEqual([
      [1, 'first'],
      [2, { second: 2 }],
      [3, 'third'],
    ]);

    const term = await recipes.currentTerm(registers, 'elected');
    expect(term).toEqual({ epoch: 2, leader: 'bob' });
    expect(await recipes.elect(registers, 'elected', 'cy', term)).toEqual({ epoch: 3, leader: 'cy' });
  });

  test.skipIf(isBefore('0.6.0'))('a new leader continues the terms, after the lease of one that crashed', async () => {
    const registers = await fromStore();
    expect(await recipes.lead(registers, 'resigned', ({ epoch }) => epoch)).toBe(3);
    const startMs = performance.now();
    expect(await recipes.lead(registers, 'crashed', ({ epoch }) => epoch)).toBe(2);
    expect(performance.now() - startMs).toBeGreaterThanOrEqual(2_000);
  });

  test('the export is imported whole', async () => {
    const dataDir = join(await temporaryDirectory(), 'a1');
    await initStore({ dataDir, member: 'a1', members: ['a1'] });
    const { registers, serve, stele } = await startSite();
    await serve(dataDir);
    expect(await stele('import', pathOf('export.jsonl'))).toMatchObject({ code: 0 });
    await expectWhole(registers);
    const { rules } = JSON.parse((await stele('retired', '--json')).stdout);
    expect(rules).toContainEqual(expect.objectContaining({ name: 'events', keepMs: 30 * 86_400_000 }));
  });

  test('the backup is restored whole', async () => {
    const { 'after.the-backup': _, ...saved } = expected.registers;
    await expectWhole(await fromBackups('n1.backup'), saved);
  });

  test.skipIf(isBefore('0.6.0'))('the backup of the stream adds the later decision', async () => {
    await expectWhole(await fromBackups('n1.backup', 'stream.backup'));
  });

  test('the stream is read whole, and a member keeps it complete', async () => {
    const { config, messages }: RecordedStream = JSON.parse(readFileSync(pathOf('stream.json'), 'utf8'));
    const { connection, registers, serve, stele } = await startSite();
    await (await connection.jetstreamManager()).streams.add(config);
    for (const { subject, headers: fields, base64 } of messages) {
      const sent = headers();
      for (const [name, value] of Object.entries(fields)) sent.set(name, value);
      await connection.request(subject, Buffer.from(base64, 'base64'), { headers: sent, timeout: 60_000 });
    }
    const read = async (count: number) => {
      const contents: Contents = {};
      for await (const decision of registers.decisions()) {
        contents[decision.name] = show(decision);
        if (Object.keys(contents).length === count) break;
      }
      return contents;
    };
    expect(await read(messages.length)).toEqual(expected.registers);

    await serve(await unpacked(pathOf('member.tar.gz')));
    await registers.write('orders.18', 'bob', { opId: 'op-2' });
    expect(await read(messages.length + 1)).toEqual({ ...expected.registers, 'orders.18': 'op-2 "bob"' });
    await expect.poll(() => stele('stream', 'verify')).toMatchObject({ code: 0 });
  });
});
