import { execFile } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { connect } from 'nats';
import { afterEach, describe, expect, test } from 'vitest';
import { summaryOf } from '../../../src/cli/admin/backup/backup-file.ts';
import { createRegisters, RetiredError } from '../../../src/index.ts';
import { createNode } from '../../../src/node/index.ts';
import { runIdempotent } from '../../../src/recipes/index.ts';
import { openStore } from '../../../src/store/open.ts';
import { SCHEMA_VERSION } from '../../../src/store/sqlite/schema.ts';
import { run } from '../../cli/support.ts';
import { withStore } from '../../store/world.ts';
import { LASTING } from '../../support/embedding.ts';
import { temporaryDirectory } from '../../support/host.ts';
import { startNatsServer } from '../../support/nats-server.ts';
import { Undo } from '../../support/undo.ts';
import { type Recorded, showStates } from './states.ts';

/** One folder or more for each schema that was ever released. This version opens all of them. */
const schemas = readdirSync(import.meta.dirname).filter((name) => name.startsWith('schema-'));
/** These are of releases that could not make a backup. */
const WITHOUT_BACKUP = ['schema-2', 'schema-3-first'];
/** These also have rules of retirement, and the result of an idempotent call. */
const WITH_RULES = ['schema-6', 'schema-7'];
/** A time mark takes this for a ULID of 1970, unless it is strict. */
const PADDED = `events.${'17'.padStart(26, '0')}`;

test('each schema that was ever released has its recording', () => {
  for (let schema = 2; schema <= SCHEMA_VERSION; schema += 1) expect(schemas).toContain(`schema-${schema}`);
});

let undo = new Undo();
afterEach(async () => {
  await undo.all();
  undo = new Undo();
});

describe.each(schemas)('the recorded stores of %s', (schema) => {
  const folder = join(import.meta.dirname, schema);
  const recorded: Recorded = JSON.parse(readFileSync(join(folder, 'states.json'), 'utf8'));
  const members = Object.keys(recorded);

  const unpacked = async () => {
    const directory = await mkdtemp(join(tmpdir(), 'stele-recorded-'));
    undo.add(() => rm(directory, { recursive: true, force: true }));
    await promisify(execFile)('tar', ['-C', directory, '-xzf', join(folder, 'members.tar.gz')]);
    return directory;
  };

  test('hold every state that they held, and hold it when they are opened again', async () => {
    const directory = await unpacked();
    for (const member of [...members, ...members]) {
      const store = await openStore({ dataDir: join(directory, member) });
      expect(await showStates(store)).toEqual(recorded[member]);
      await store.close();
    }
  });

  test('make a cluster that reads what was decided, and goes on writing', async () => {
    const directory = await unpacked();
    const server = await startNatsServer();
    undo.add(() => server.stop());
    for (const member of members) {
      const nats = await connect({ servers: server.url, ...LASTING });
      undo.add(() => nats.close());
      const node = await createNode({ nats, dataDir: join(directory, member) });
      undo.add(() => node.drain());
    }
    const client = await connect({ servers: server.url });
    undo.add(() => client.close());
    const registers = createRegisters(client, { timeoutMs: 30_000 });
    expect(await registers.read('orders.17')).toEqual({ owner: 'alice' });
    expect(await registers.read('contested')).toBe('of the others');
    expect(await registers.read('promised')).toBeUndefined();
    expect((await registers.write('contested', 'again')).outcome).toBe('lost');
    expect((await registers.write('promised', 'now')).outcome).toBe('won');
    expect(await registers.read('promised')).toBe('now');
    if (!WITH_RULES.includes(schema)) return;
    for (const name of ['people.7.address', 'log.1', 'events.2020-01-01']) {
      await expect(registers.read(name)).rejects.toThrow(RetiredError);
    }
    expect(await registers.read('log.2')).toBe('value of log.2');
    expect(await registers.read(PADDED).catch(RetiredError.is.bind(RetiredError))).toBe(
      schema === 'schema-6' || undefined,
    );
    const call = { scope: 'payments', caller: 'ada', key: 'key-1', payload: 5 };
    expect(await runIdempotent(registers, call, () => 'paid again')).toMatchObject({ result: 'paid' });
  });

  test.skipIf(WITHOUT_BACKUP.includes(schema))('have a backup that is read to its last byte', async () => {
    const states = WITH_RULES.includes(schema) ? 7 : 4;
    expect(await summaryOf(join(folder, 'n1.backup'))).toMatchObject({ member: 'n1', states });
  });

  test.runIf(WITH_RULES.includes(schema))('have a backup that is restored with its rules', async () => {
    const dataDir = join(await temporaryDirectory(), 'a1');
    const restored = await run([
      'restore',
      join(folder, 'n1.backup'),
      '--id',
      'a1',
      '--members',
      'a1',
      '--data',
      dataDir,
      '--accept-loss',
    ]);
    expect(restored).toMatchObject({ code: 0 });
    await withStore(dataDir, async (store) => {
      const retired = ['people.7.address', 'log.1', 'log.2', PADDED].map((name) => store.retired.covers(name));
      expect(retired).toEqual([true, true, false, schema === 'schema-6']);
      expect([...store.retired.keeps]).toEqual([['events', 30 * 86_400_000]]);
      expect((await showStates(store))['log.2']).toMatchObject({ base64: btoa('"value of log.2"') });
    });
  });
});
