import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { verifyStore } from '../../../src/store/verify.ts';
import { erased } from '../../store/retiring.ts';
import { freshDirectory, peek, withStore } from '../../store/world.ts';
import { filesWith } from '../../support/files-with.ts';
import { showStates } from './states.ts';

const FLOOR = { promised: '1/n2/1', accepted: null, opId: null, base64: null, decided: false };

function written(name: string, decided = false) {
  return { promised: '1/n2/1', accepted: '1/n2/1', opId: 'op', base64: btoa(`value of ${name}`), decided };
}

async function unpacked(schema: number): Promise<string> {
  const dataDir = await freshDirectory();
  execFileSync('tar', ['-C', dataDir, '-xzf', join(import.meta.dirname, `marked/schema-${schema}.tar.gz`)]);
  expect(await peek(dataDir, 'PRAGMA user_version')).toEqual([{ user_version: schema }]);
  await verifyStore(dataDir);
  return dataDir;
}

test('the recorded store of schema 5 has its floor and its register', async () => {
  const states = await withStore(await unpacked(5), showStates);
  expect(states).toEqual({ '_epoch.0.floor': FLOOR, 'orders.17': written('orders.17') });
});

test('the recorded store of schema 6 has its rules and the other registers, and finishes erasing', async () => {
  const dataDir = await unpacked(6);
  await withStore(dataDir, async (store) => {
    expect([store.retired.entries, store.erasure.erasedEntries]).toEqual([65, 64]);
    expect([...store.retired.rules()]).toEqual([
      { kind: 'name', name: 'people.7', entry: 65 },
      { kind: 'number', name: 'log', stem: '', before: 13, entry: 65 },
    ]);
    await erased(store);
    const states = Object.entries(await showStates(store)).filter(([name]) => !name.startsWith('_retired.'));
    expect(Object.fromEntries(states)).toEqual({
      '_epoch.0.floor': FLOOR,
      'log.13': written('log.13', true),
      'orders.17': written('orders.17'),
    });
    expect([store.registers, store.erasure.erasedRegisters]).toEqual([2, 14]);
    expect(filesWith(dataDir, /log\.12|address/)).toEqual([]);
  });
});
