import { expect, test } from 'vitest';
import { Chronicle } from '../../src/cli/page/chronicle.ts';

/** Returns the counts a second after a report of n1, which reports again unless it is silent. */
function countsAfter(isLagKnown: boolean | undefined, isSilent = false) {
  const chronicle = new Chronicle(() => 'down');
  const totals = { writes: 0, reads: 0, commits: 0, registers: 0, behindCommits: 0 };
  const report = { member: 'n1', members: ['n1', 'n2'], epoch: 0, takesWrites: true, isLagKnown, totals, samples: [] };
  chronicle.take({ ...report, state: 'serving', atMs: 10_000 });
  chronicle.upTo(10_000);
  if (!isSilent) chronicle.take({ ...report, state: 'serving', atMs: 11_000 });
  return chronicle.upTo(11_100).find((event) => event.type === 'counted')?.members;
}

test('a lag is 0 only if the member knows that', () => {
  expect(countsAfter(true)?.n1?.behindCommits).toBe(0);
  expect(countsAfter(false)?.n1?.behindCommits).toBeNull();
});

test('the lag of a silent member, or of one of an earlier release, is unknown', () => {
  expect(countsAfter(true, true)?.n1?.behindCommits).toBeNull();
  expect(countsAfter(undefined)?.n1?.behindCommits).toBeNull();
});

test('a member that never reported has no counts', () => {
  expect(Object.keys(countsAfter(true) ?? {})).toEqual(['n1']);
});
