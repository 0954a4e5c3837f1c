import type { Work } from '../background/job.ts';
import type { StoreParts } from '../commits.ts';
import { type Block, bytesOf } from '../journal/block.ts';
import { limitAfter, sqlToReplace } from '../journal/journal.ts';
import { endsInUnusedBytes } from './free-pages.ts';
import { NextToExpire } from './next-to-expire.ts';
import { Plan } from './plan.ts';
import type { Ledger, Pass } from './progress.ts';
import { RECORD, sqlToWrite } from './records.ts';
import { Zones } from './zones.ts';

/** The bytes of the journal that one step reads. It takes a few milliseconds, and at most one commit. */
const STEP_BYTES = 262_144;
/** The number of bytes whose reading costs as much as one register. */
const BYTES_PER_REGISTER = 512;
/** The most zones that one step skips. */
const STEP_ZONES = 256;
/** The zones are saved once passes have read a step's bytes, and this many times the size of their record. */
const READ_PER_SAVED_BYTE = 16;
/** The most steps that a restart repeats, if they have erased nothing. */
const UNSAVED_STEPS_MAX = 64;

type SweepParts = Pick<StoreParts, 'database' | 'journal' | 'keydir' | 'rules' | 'zones'> & { readonly ledger: Ledger };

/** Erases retired registers from the journal, the keydir and the cache of blocks. */
export class Sweep {
  readonly #parts: SweepParts;
  readonly #zones: Zones;
  /** The bytes that were read since the zones were saved, and the size of that record. */
  #readBytes = 0;
  #savedBytes = 0;

  constructor(parts: SweepParts) {
    this.#parts = parts;
    this.#zones = new Zones(parts.rules, parts.zones);
  }

  /** Whether a start would have to read much again, unless the zones are saved. */
  get areZonesDue(): boolean {
    return this.#readBytes >= Math.max(STEP_BYTES, READ_PER_SAVED_BYTE * this.#savedBytes);
  }

  /** Returns the statement that saves the zones. */
  takeZones(): string {
    const sql = sqlToWrite(RECORD.zones, this.#zones.saved);
    [this.#readBytes, this.#savedBytes] = [0, sql.length];
    return sql;
  }

  /**
   * Reads the commits of a pass. It erases by all rules that are applied by then, which may be more than those of the
   * pass. The commits must be on disk, and their notes about peers in the table of peers.
   */
  async *run(pass: Pass): Work {
    const { database, journal, rules, ledger } = this.#parts;
    const zones = this.#zones;
    const pageBytes = Number(await database.pragma('page_size'));
    const isFirst = ledger.progress.erasedEntries === 0;
    const mustRewrite = ({ bytes }: Block) => isFirst && endsInUnusedBytes(bytes.length, pageBytes);
    zones.beginAfter(pass.after);
    for (let limit = 8, unsaved = 0, skipped = 0; zones.position < pass.upTo;) {
      if (zones.skip()) {
        if (++skipped % STEP_ZONES === 0) yield STEP_ZONES;
        continue;
      }
      const end = Math.min(zones.nextEnd ?? pass.upTo, pass.upTo);
      const blocks = await journal.next(zones.position, end, limit);
      const upTo = Math.min(end, (blocks.at(-1) as Block).commit);
      const nextToExpire = new NextToExpire(rules);
      const plan = await this.#plan(blocks, pass, (name) => nextToExpire.admit(name), mustRewrite);
      const rest = { ...pass, after: upTo };
      if (plan.old.length > 0 || ++unsaved > UNSAVED_STEPS_MAX) {
        await (plan.old.length > 0 ? this.#carryOut(plan, rest) : ledger.save({ pass: rest }));
        unsaved = 0;
      }
      const bytes = bytesOf(blocks);
      zones.pass({ upTo, bytes: Math.max(0, bytes - plan.freedBytes), nextToExpire });
      this.#readBytes += bytes;
      limit = limitAfter(blocks, limit, STEP_BYTES);
      yield plan.states + bytes / BYTES_PER_REGISTER;
    }
  }

  /** Plans the erasure of blocks, together with the holes before and after them, which new holes join. */
  async #plan(
    blocks: readonly Block[],
    pass: Pass,
    isLive: (name: string) => boolean,
    mustRewrite: (block: Block) => boolean,
  ): Promise<Plan> {
    const { journal, keydir } = this.#parts;
    const plan = new Plan(keydir);
    const [{ first }, { commit: last }] = [blocks[0] as Block, blocks.at(-1) as Block];
    const [before] = first > 1 ? await journal.next(first - 2, first - 1, 1) : [];
    if (before?.isHole) plan.add(before, isLive);
    for (const block of blocks) plan.add(block, isLive, mustRewrite(block));
    const [behind] = plan.endsInHole && last < pass.upTo ? await journal.next(last, last + 1, 1) : [];
    if (behind?.isHole) plan.add(behind, isLive);
    plan.end();
    return plan;
  }

  async #carryOut(plan: Plan, rest: Pass): Promise<void> {
    const { journal, keydir, rules, ledger } = this.#parts;
    const { erasedRegisters, freedBytes, changed } = ledger.progress;
    const progress = {
      pass: rest,
      usedEntries: rules.entries,
      erasedRegisters: erasedRegisters + plan.registers,
      freedBytes: freedBytes + plan.freedBytes,
      changed: { after: changed?.after ?? (plan.old[0] as Block).first - 1, upTo: rest.after },
    };
    await ledger.save(progress, sqlToReplace(plan.old, plan.replacements), bytesOf(plan.old));
    journal.forget(plan.old);
    for (const { commit, keys } of plan.entries) for (const key of keys) keydir.remove(key, commit);
  }
}
