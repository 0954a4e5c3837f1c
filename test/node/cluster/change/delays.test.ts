import { expect, test } from 'vitest';
import { Delays } from '../../../../src/node/cluster/change/delays.ts';
import type { Seal } from '../../../../src/protocol/epochs.ts';
import { contextOf } from '../../../support/member/context.ts';

const MEMBERS = ['n1', 'n2', 'n3'];
const END = 5_000;

/** Returns the members that count after all have been compared for a time, given how far each is behind the others. */
function counted(lags: readonly number[], comparedMs: number, needed: readonly string[] = []): string[] {
  const delays = new Delays(contextOf({ members: MEMBERS }).context);
  const seals = MEMBERS.map((member, at): Seal => {
    const follows = MEMBERS.map((storeId) => ({ storeId, commit: END - (lags[at] ?? 0) }));
    return { member, storeId: member, commit: END, follows };
  });
  for (const member of MEMBERS) delays.charge(member, comparedMs);
  const isEnough = (some: readonly Seal[]) =>
    some.length >= 2 && needed.every((member) => some.some((one) => one.member === member));
  return delays.withoutSlow(seals, isEnough).map(({ member }) => member);
}

test('a member that is some hundred commits behind counts only while the comparison is quick', () => {
  expect(counted([5, 5, 700], 50)).toEqual(MEMBERS);
  expect(counted([5, 5, 700], 200)).toEqual(['n1', 'n2']);
});

test('a slow comparison keeps members that are about equally far behind, and one that is needed', () => {
  expect(counted([400, 500, 700], 2_000)).toEqual(MEMBERS);
  expect(counted([5, 5, 700], 2_000, ['n3'])).toContain('n3');
});
