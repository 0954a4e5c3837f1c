import { execFile } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { connect } from 'nats';
import { afterEach, describe, expect, test } from 'vitest';
import { summaryOf } from '../../src/cli/backup/backup-file.ts';
import { createRegisters } from '../../src/client/index.ts';
import { createNode } from '../../src/node/index.ts';
import { openStore } from '../../src/store/open.ts';
import { SCHEMA_VERSION } from '../../src/store/sqlite/schema.ts';
import { LASTING } from '../support/embedding.ts';
import { startNatsServer } from '../support/nats-server.ts';
import { Undo } from '../support/undo.ts';
import { type Recorded, showStates } from './states.ts';

/** One folder or more for each schema that was ever released. This version opens all of them. */
const schemas = readdirSync(import.meta.dirname).filter((name) => name.startsWith('schema-'));
/** These are of releases that could not make a backup. */
const WITHOUT_BACKUP = ['schema-2', 'schema-3-first'];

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
  });

  test.skipIf(WITHOUT_BACKUP.includes(schema))('have a backup that is read to its last byte', async () => {
    expect(await summaryOf(join(folder, 'n1.backup'))).toMatchObject({ member: 'n1', states: 4 });
  });
});
