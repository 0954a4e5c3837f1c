import { expect, test } from 'vitest';
import { Chronicle } from '../../src/cli/page/chronicle.ts';
import type { RecordedEvent } from '../../src/common/formats/recording.ts';

/** Returns the counts a second after a report of n1, which reports again unless it is silent. */
function countsAfter(isLagKnown: boolean | undefined, isSilent = false) {
  const chronicle = new Chronicle(['n1', 'n2']);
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

test('the state of a process counts at once, and a late report does not undo it', () => {
  let process: 'running' | 'down' = 'running';
  const chronicle = new Chronicle(['n1'], () => process);
  const totals = { writes: 0, reads: 0, commits: 0, registers: 0, behindCommits: 0 };
  const report = { member: 'n1', members: ['n1'], epoch: 0, state: 'serving', takesWrites: true, totals } as const;
  const events: RecordedEvent[] = [];
  const look = (nowMs: number) => events.push(...chronicle.upTo(nowMs));
  chronicle.take({ ...report, atMs: 10_000, samples: [] });
  process = 'down';
  look(10_100);
  chronicle.take({ ...report, atMs: 10_050, samples: [] });
  process = 'running';
  look(10_200);
  look(12_000);
  chronicle.take({ ...report, hasQuorum: false, atMs: 12_100, samples: [] });
  look(14_000);
  expect(events.filter(({ type }) => type === 'state')).toMatchObject([
    { state: 'serving' },
    { state: 'down', atMs: 10_100 },
    { state: 'joining', atMs: 10_200 },
    { state: 'serving', lacksQuorum: true },
    { state: 'silent' },
  ]);
});

test('samples from before the page began to watch are left out', () => {
  const chronicle = new Chronicle(['n1']);
  const totals = { writes: 0, reads: 0, commits: 0, registers: 0, behindCommits: 0 };
  const report = { member: 'n1', members: ['n1'], epoch: 0, state: 'serving', takesWrites: true, totals } as const;
  chronicle.resume(10_000);
  for (const atMs of [9_950, 10_050]) {
    const samples = [{ atMs, type: 'learned', member: 'n1', register: 'a' }] as const;
    chronicle.take({ ...report, atMs: atMs + 90, samples });
  }
  expect(chronicle.upTo(11_000).filter(({ type }) => type === 'learned')).toMatchObject([{ atMs: 10_050 }]);
});
