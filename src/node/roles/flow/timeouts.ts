import { DISK_SILENT_MS } from '../../../common/contract/status.ts';
import type { Settings } from '../../../common/settings.ts';
import type { DiskWatch } from '../disk-watch.ts';
import type { Distance } from './distance.ts';

/** The waits that grow with the distance between the members, or with a slow disk. Read them at each use. */
export type Timeouts = ReturnType<typeof timeoutsOf>;

export function timeoutsOf(settings: Settings, distance: Distance, disk: Pick<DiskWatch, 'waitingMs' | 'speed'>) {
  return {
    /**
     * The time in which a phase notices a lost message, and the yardstick for pages and background reads. Members also
     * save and wait for their turn, and the nearest ones may be down.
     */
    get phaseMs() {
      return Math.max(settings.phaseTimeoutMs, 8 * distance.far.toMajorityMs, 3 * distance.far.toFarthestMs);
    },
    /** The time that a read with a divided majority waits for the other members. */
    get readGraceMs() {
      return Math.max(settings.readGraceMs, distance.far.toFarthestMs);
    },
    /** The time that a batch spends on a slow disk: it waits for the commit in progress, and then for its own. */
    get batchSavingMs() {
      return 2 * disk.speed.slowMs;
    },
    /** The same for forwarded writes, which wait for one fast accept and travel in the next. */
    get forwardSavingMs() {
      return 4 * Math.max(disk.speed.slowMs, Math.min(disk.waitingMs, DISK_SILENT_MS));
    },
  };
}
