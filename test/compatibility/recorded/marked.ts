import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { Store } from '../../../src/common/ports.ts';
import { type Change, floorRegisterOf, type RegisterState, UNTOUCHED } from '../../../src/protocol/register.ts';
import { initStore } from '../../../src/store/init.ts';
import { openStore } from '../../../src/store/open.ts';
import { below, entryOf, erased, whole } from '../../store/retiring.ts';

/*
 * Records a store with a floor (schema 5) and one that has retired names (schema 6), for the versions to come:
 * `node --import tsx test/compatibility/recorded/marked.ts`.
 */

const BALLOT = { round: 1, member: 'n2', incarnation: 1 };
const FLOOR = { name: floorRegisterOf(0), before: UNTOUCHED, after: { ...UNTOUCHED, promised: BALLOT } };

function writeOf(name: string): Change {
  const accepted = { ballot: BALLOT, proposal: { opId: 'op', value: Buffer.from(`value of ${name}`) } };
  return { name, before: UNTOUCHED, after: { promised: BALLOT, accepted, decided: false } };
}

/** Leaves holes, thinned blocks with a reference into one, a snapshot of the rules, and a pass that is half done. */
async function retireSome(store: Store): Promise<void> {
  for (let at = 0; at < 12; at += 1) await store.save([writeOf(`log.${at}`)]);
  await store.save(['log.12', 'people.7.address', 'log.13'].map(writeOf));
  const before = (await store.load(['log.13'])).get('log.13') as RegisterState;
  await store.save([{ name: 'log.13', before, after: { ...before, decided: true } }]);
  const empty = Array.from({ length: 63 }, (_, at) => entryOf(at + 2));
  await store.save([entryOf(1, whole('people.7'), below('log', 2)), ...empty]);
  await erased(store);
  await store.save([entryOf(65, below('log', 13))]);
  for (const { erasedRegisters } = store.erasure; store.erasure.erasedRegisters === erasedRegisters;) await nextTurn();
}

const directory = mkdtempSync(join(tmpdir(), 'stele-recorded-'));
for (const schema of ['schema-5', 'schema-6']) {
  const dataDir = join(directory, schema);
  await initStore({ dataDir, member: 'n1', members: ['n1', 'n2', 'n3'] });
  const store = await openStore({ dataDir });
  await store.save([writeOf('orders.17'), FLOOR]);
  if (schema === 'schema-6') await retireSome(store);
  await store.close();
  execFileSync('tar', ['-C', dataDir, '-czf', join(import.meta.dirname, 'marked', `${schema}.tar.gz`), '.']);
}
rmSync(directory, { recursive: true });
