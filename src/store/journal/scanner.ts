import { DamagedBlockError } from '../../common/contract/damaged-block.ts';
import type { Clock } from '../../common/ports.ts';
import type { Job, Work } from '../background/job.ts';
import type { Block, Extent } from './block.ts';
import { type Journal, limitAfter } from './journal.ts';
import type { ScanPositionFile } from './scan-position.ts';

/*
 * Reads the whole journal from disk again and again, so that damage is found while other members have good copies. It
 * ends at the first damage, because the only repair is to replace the store.
 *
 * A step reads 256 KiB or 1,024 commits. The pause after it keeps the scan to 0.25 % of the time, but lasts ten seconds
 * at most. So a pass takes under a week for up to 50,000 steps, however busy the member is.
 */

const STEP_BYTES = 262_144;
/** The pause before the first pass of a process, and between two passes. */
const FIRST_PAUSE_MS = 1_000;
const REST_MS = 3_600_000;
/** The time after which the position is saved again. A restart repeats the work of that time. */
const SAVE_AGAIN_MS = 60_000;

interface ScannerParts {
  readonly journal: Pick<Journal, 'next' | 'countWithin'>;
  readonly commits: { readonly finished: Pick<Extent, 'commit'> };
  readonly positions: Pick<ScanPositionFile, 'read' | 'write'>;
  readonly clock: Pick<Clock, 'now'>;
  /** Receives a failure of the disk that is not a damaged block. */
  readonly fail: (error: unknown) => void;
}

/** Scans a journal for damage, and keeps the first that it or any other reader has found. */
export class Scanner implements Job {
  readonly percentUnderLoad = 0.25;
  readonly pauseMsMax = 10_000;
  readonly isBehind = false;
  readonly leavesIdleTime = true;
  gatherMs = FIRST_PAUSE_MS;
  readonly #parts: ScannerParts;
  #damage: string | undefined;

  constructor(parts: ScannerParts) {
    this.#parts = parts;
  }

  /** See `Store.damage`. */
  get damage(): string | undefined {
    return this.#damage;
  }

  get hasWork(): boolean {
    return this.#damage === undefined;
  }

  /** Always true, so the scan stays slow in an idle store too. */
  isLoad(): boolean {
    return true;
  }

  /** Records damage. The next process begins its scan just before it, and so reports it again at once. */
  note({ finding, after }: DamagedBlockError): void {
    if (this.#damage !== undefined) return;
    this.#damage = finding;
    void this.#parts.positions.write(after);
  }

  onFailure(error: unknown): void {
    if (error instanceof DamagedBlockError) this.note(error);
    else this.#parts.fail(error);
  }

  async *pass(): Work {
    const { journal, commits, positions, clock } = this.#parts;
    this.gatherMs = REST_MS;
    const last = commits.finished.commit;
    let saved = { after: await positions.read(), atMs: clock.now() };
    const save = async (after: number) => {
      if (this.hasWork && after !== saved.after) await positions.write(after);
      saved = { after, atMs: clock.now() };
    };
    for (let after = saved.after < last ? saved.after : 0, limit = 1; after < last && this.hasWork;) {
      // Large blocks may follow many small ones.
      const blocks = await journal.next(after, last, await journal.countWithin(after, limit, STEP_BYTES));
      after = (blocks.at(-1) as Block).commit;
      limit = limitAfter(blocks, limit, STEP_BYTES);
      if (clock.now() - saved.atMs >= SAVE_AGAIN_MS) await save(after);
      yield blocks.length;
    }
    await save(0);
  }
}
