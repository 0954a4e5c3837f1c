import type { MemberId } from '../protocol/ballot.ts';
import type { PeerRecord } from '../protocol/membership.ts';
import type { Block } from './journal/block.ts';

/** The records of peers that are on disk, or will be with the next commit. */
export class PeerBook {
  readonly #records: Map<MemberId, PeerRecord>;
  /** The peers whose number of commits was noted since the last block. */
  readonly #noted = new Set<MemberId>();
  /** Whether the table of peers is current. At the start it lacks the notes of replayed blocks. */
  #isInTable = false;

  constructor(records: ReadonlyMap<MemberId, PeerRecord>) {
    this.#records = new Map(records);
  }

  get records(): ReadonlyMap<MemberId, PeerRecord> {
    return this.#records;
  }

  set(member: MemberId, record: PeerRecord): void {
    this.#records.set(member, record);
    this.#noted.delete(member);
  }

  note(member: MemberId, commits: number): void {
    const record = this.#records.get(member);
    // An overtaken message has an older count. A peer that was never saved has no record for it.
    if (record === undefined || commits <= record.commits) return;
    this.#records.set(member, { ...record, commits });
    this.#noted.add(member);
  }

  /** Returns the counts for the next block. Until `takeForTable`, that block is their only copy on disk. */
  takeNoted(): Block['peers'] {
    if (this.#noted.size === 0) return [];
    const noted = [...this.#noted].map((member) => ({ member, commits: this.#records.get(member)?.commits ?? 0 }));
    this.#noted.clear();
    this.#isInTable = false;
    return noted;
  }

  /** Returns the records for the table of peers. Undefined if the table has them. */
  takeForTable(): ReadonlyMap<MemberId, PeerRecord> | undefined {
    if (this.#isInTable && this.#noted.size === 0) return undefined;
    this.#isInTable = true;
    this.#noted.clear();
    return new Map(this.#records);
  }
}
