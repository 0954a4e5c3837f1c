import { join } from 'node:path';
import { expect, test } from 'vitest';
import { rewriteMembers } from '../../../src/cli/admin/recovery/rewrite.ts';
import { restoreStores } from '../../../src/store/restore.ts';
import { temporaryDirectory } from '../../support/host.ts';

const MEMBERS = ['n1', 'n2', 'n3'];

test.each([0, 100])('a rewrite copies all %i registers of a store, also from a commit of many pages', async (count) => {
  const directory = await temporaryDirectory();
  const [from, to] = [join(directory, 'n3'), join(directory, 'a1')];
  const proposal = { opId: 'op', value: new Uint8Array(10_000) };
  const accepted = { ballot: { round: 2, member: 'n3', incarnation: 1 }, proposal };
  async function* registers() {
    yield Array.from({ length: count }, (_, at) => ({ name: `a.${at}`, epoch: 0, accepted, decided: at % 2 === 0 }));
  }
  await restoreStores([{ options: { dataDir: from, member: 'n3', members: MEMBERS }, registers: registers() }]);
  const made = await rewriteMembers({ from: [from], to: [to], cluster: 'new', onProgress: () => undefined });
  expect(made.registers).toBe(count);
});
