import { expect, test } from 'vitest';
import { ComparedStore } from '../../../src/cli/admin/verify/compared-store.ts';
import { Comparison } from '../../../src/cli/admin/verify/comparison.ts';
import { DECIDED, TestStore, VOTED } from '../../support/member/test-store.ts';

test.concurrent.each<[string, (n2: TestStore) => unknown, string[]]>([
  ['nothing happens', () => undefined, ['a']],
  ['a vote arrives', (n2) => n2.put(VOTED, 'a'), []],
  ['its name is retired', (n2) => n2.retire('a'), []],
  ['the epoch may have ended', (n2) => n2.put(VOTED, '_epoch.1'), []],
])('only n3 shows a decision, and before the second look %s', async (_, happen, lost) => {
  const stores = [new TestStore('n1'), new TestStore('n2'), new TestStore('n3')] as const;
  const [, n2, n3] = stores;
  await n3.put(DECIDED, 'a');
  // The first request for the register is that for a digest.
  let requests = 0;
  n2.onPull = ({ names }) => names?.includes('a') && ++requests === 3 && happen(n2);
  const comparison = new Comparison(
    stores.map(({ replica, source }) => new ComparedStore(replica, 0, source)),
    3,
  );
  await comparison.run(() => undefined);
  expect(comparison.found.lost.items.map(({ name }) => name)).toEqual(lost);
});
