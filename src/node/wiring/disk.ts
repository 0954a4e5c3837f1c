import { runbookOf } from '../../common/contract/runbook.ts';
import { DISK_SILENT_MS } from '../../common/contract/status.ts';
import { every } from '../../common/timing/timers.ts';
import { describeMissingLog } from '../../store/wal/missing-log.ts';
import type { Wiring } from './wiring.ts';

const LOOK_MS = 1_000;
/** The interval at which a disk that still hangs is reported again. */
const TELL_AGAIN_MS = 60_000;

/** Reports damage that the store has found in its journal. Listeners that subscribe later are told too. */
export function reportDamage({ member, store, endings, onFailure }: Wiring): void {
  const look = () => {
    if (store.damage === undefined) return;
    stop();
    const what = `${store.damage} The member keeps serving, and stops if a vote needs the damaged part. Replace its store now, if another member has an undamaged one. If none has, replace nothing and keep every directory.`;
    member.reportLasting(what, 'STELE_STORE_CORRUPT');
  };
  const stop = every(LOOK_MS, look, onFailure);
  endings.push(stop);
}

/** Reports that the store of a member was opened without its write-ahead log. */
export function reportMissingLog({ member }: Wiring, log: string | undefined): void {
  if (log === undefined) return;
  const what = `${describeMissingLog(log)} The member starts, but may have forgotten them. If the log was deleted or left out of a copy, replace this store.`;
  member.reportLasting(what, 'STELE_STORE_CORRUPT');
}

/** Reports when the disk of a member stops answering, for as long as it hangs, and when it answers again. */
export function reportHungDisk({ member, clock, endings, onFailure }: Wiring): void {
  let toldMs: number | undefined;
  const look = () => {
    const { savingMs } = member.load();
    if (savingMs < DISK_SILENT_MS) {
      if (toldMs !== undefined) member.report('The disk of this member answers again.');
      toldMs = undefined;
    } else if (toldMs === undefined || clock.now() - toldMs >= TELL_AGAIN_MS) {
      toldMs = clock.now();
      const what = `The disk of this member has not answered for ${Math.round(savingMs / 1_000)} s. Until it does, the member cannot vote, so the cluster tolerates one failure less. Nothing is lost.`;
      member.report(what, runbookOf('disk-hangs'));
    }
  };
  endings.push(every(LOOK_MS, look, onFailure));
}
