import { runbookOf } from '../../common/contract/runbook.ts';
import { every } from '../../common/timing/timers.ts';
import type { RequestCounts } from '../observe/counts.ts';
import type { Wiring } from './wiring.ts';

const LOOK_MS = 1_000;
/** The shortest time between two reports of a slow disk, and between two of overload. */
const DISK_AGAIN_MS = 60_000;
const OVERLOAD_AGAIN_MS = 10_000;
/** A commit that takes longer is reported, at most once in the second time. */
const LONG_COMMIT_MS = 1_000;
const LONG_COMMIT_AGAIN_MS = 10_000;

/** Reports a slow disk for as long as it saves slowly, and when it is quick again. */
export function reportSlowDisk({ member, store, clock, endings, onFailure }: Wiring): void {
  let told = { atMs: Number.NEGATIVE_INFINITY, commits: 0, isSlow: false };
  const look = () => {
    const { slowDiskMs } = member.load();
    if (slowDiskMs === 0) {
      if (told.isSlow) member.report('The disk of this member is quick again.');
      told.isSlow = false;
    } else if (clock.now() - told.atMs >= DISK_AGAIN_MS && store.commits > told.commits) {
      told = { atMs: clock.now(), commits: store.commits, isSlow: true };
      const what = `The disk of this member is slow, or its processor is overloaded: a commit takes ${Math.round(slowDiskMs)} ms. Writes that need its vote wait for it. Nothing is lost.`;
      member.report(what, runbookOf('disk-slow'));
    }
  };
  endings.push(every(LOOK_MS, look, onFailure));
}

/** Reports long commits of a disk that is otherwise quick. */
export function reportLongCommits({ member, clock, endings, onFailure }: Wiring): void {
  let toldMs = Number.NEGATIVE_INFINITY;
  let timesMs: number[] = [];
  member.listeners.on('committed', ({ tookMs }) => {
    if (tookMs > LONG_COMMIT_MS && member.load().slowDiskMs === 0) timesMs.push(tookMs);
  });
  const look = () => {
    if (timesMs.length === 0 || clock.now() - toldMs < LONG_COMMIT_AGAIN_MS) return;
    const which =
      timesMs.length === 1 ? 'A commit of this member took' : `${timesMs.length} commits of this member took up to`;
    const what = `${which} ${Math.round(Math.max(...timesMs))} ms: its disk or its process stalled. Writes that needed its vote waited for it. Nothing is lost.`;
    [toldMs, timesMs] = [clock.now(), []];
    member.report(what, runbookOf('disk-slow'));
  };
  endings.push(every(LOOK_MS, look, onFailure));
}

/** Reports how many operations were refused for overload since the last report. */
export function reportOverload({ member, clock, endings, onFailure }: Wiring, counts: RequestCounts): void {
  let told = { atMs: Number.NEGATIVE_INFINITY, total: 0 };
  const look = () => {
    const total = counts.refusedAsBusy;
    if (total === told.total || clock.now() - told.atMs < OVERLOAD_AGAIN_MS) return;
    const what = `This member is overloaded. Requests refused with 429: ${total - told.total} (${total} since its start). They started nothing, and their clients may send them again.`;
    told = { atMs: clock.now(), total };
    member.report(what, runbookOf('overload'));
  };
  endings.push(every(LOOK_MS, look, onFailure));
}
