import type { MemberId } from '../../protocol/ballot.ts';
import type { Snapshot } from '../erase/applied-rules.ts';
import type { Progress } from '../erase/progress.ts';
import { RECORD, recordIn } from '../erase/records.ts';
import type { Row } from '../sqlite/database.ts';
import { type IdentityRow, identityIn } from '../sqlite/identity.ts';
import { type PeerRow, peerIn } from '../sqlite/peers.ts';
import { blockIn, IntactBlocks, isWellFormed } from './intact-blocks.ts';
import type { RawPages } from './raw-pages.ts';
import { cellsOn, columnsOf } from './raw-rows.ts';
import { lastIdOf, rootsOf } from './raw-tables.ts';

/** The columns of the tables, without the last one, which is the checksum. Schemas 2 and 3 have fewer in `identity`. */
const IDENTITY = 'id cluster member members store_id incarnation commits enrolled epoch sealed seats'.split(' ');
const PEERS = 'member store_id incarnation session enrolled commits noted'.split(' ');
const RETIREMENT = ['id', 'record'];
const PAGES_PER_REPORT = 256;

/** The intact rows of a store. It looks at every page, because those that lead to a row may be damaged. */
export class Survey {
  readonly blocks: IntactBlocks;
  readonly peers = new Map<MemberId, PeerRow>();
  /** The latest identity that was found. */
  identity: IdentityRow | undefined;
  /** The number of entries of the log of retirement that the store is known to have applied. */
  appliedEntries = 0;
  /** The latest snapshot of its rules. Only a store with a long log has one. */
  snapshot: Snapshot = { entries: 0, rules: [] };
  /** Whether anything shows that the store has saved an entry of that log, decided or not. */
  hasRetired: boolean;
  erasedRegisters = 0;
  /** Whether the identity is the latest one in the file and in the log. */
  readonly isIdentityLatest: boolean;
  /** The commits that the identity in the file counts, whatever the log has; 0 if it cannot be read. */
  readonly commitsInFile: number;
  /** The last commit. Undefined unless both it and the identity are certainly the latest in the file and in the log. */
  readonly certainEnd: number | undefined;

  /** @param onProgress receives the part of the pages that is read, from 0 to 1. */
  constructor(pages: RawPages, file: string, onProgress: (share: number) => void) {
    const roots = rootsOf(pages, file);
    const identityRoot = roots.get('identity') ?? 0;
    const identitySlot = pages.slotOf(identityRoot);
    let inPlace: IdentityRow | undefined;
    let read = 0;
    this.blocks = new IntactBlocks(pages, file);
    this.hasRetired = roots.has('retirement');
    for (const slot of pages.slots()) {
      const identity = this.#addPage(pages, slot);
      if (slot === identitySlot) inPlace = identity;
      if (++read % PAGES_PER_REPORT === 0) onProgress(read / pages.slotCount);
    }
    this.blocks.sort();
    // A free page may have an earlier identity, from before a migration.
    this.isIdentityLatest = pages.isLogSound && inPlace !== undefined;
    if (this.isIdentityLatest) this.identity = inPlace;
    this.certainEnd = this.isIdentityLatest ? lastIdOf(pages, roots.get('journal')) : undefined;
    const [inFile] = cellsOn(pages.read(pages.slotInFileOf(identityRoot)));
    this.commitsInFile = identityIn(rowOf(IDENTITY, (inFile && columnsOf(pages, inFile)) ?? []))?.commits ?? 0;
  }

  /** Adds the rows of a page. Returns the identity among them. */
  #addPage(pages: RawPages, slot: number): IdentityRow | undefined {
    let identity: IdentityRow | undefined;
    for (const cell of cellsOn(pages.read(slot))) {
      const columns = columnsOf(pages, cell) ?? [];
      const block = blockIn(cell.id, columns);
      if (block === undefined || !isWellFormed(block)) identity = this.#addRow(columns);
      else this.blocks.add(block, slot, cell.at);
    }
    return identity;
  }

  /** Adds a row of one of the small tables. Its checksum tells which. Returns it if it is an identity. */
  #addRow(columns: readonly unknown[]): IdentityRow | undefined {
    this.#addRecord(rowOf(RETIREMENT, columns));
    const peer = peerIn(rowOf(PEERS, columns));
    if (peer !== undefined && peer[1].noted >= (this.peers.get(peer[0])?.noted ?? 0)) this.peers.set(...peer);
    const identity = identityIn(rowOf(IDENTITY, columns));
    if (identity !== undefined && identity.incarnation >= (this.identity?.incarnation ?? 0)) this.identity = identity;
    return identity;
  }

  #addRecord(row: Row): void {
    const progress = recordIn<Progress>(row, RECORD.progress);
    const { usedEntries = 0, erasedEntries = 0, erasedRegisters = 0 } = progress ?? {};
    this.hasRetired ||= progress !== undefined;
    this.erasedRegisters = Math.max(this.erasedRegisters, erasedRegisters);
    const snapshot = recordIn<Snapshot>(row, RECORD.table) ?? recordIn<Snapshot>(row, RECORD.rules);
    if (snapshot !== undefined && snapshot.entries > this.snapshot.entries) this.snapshot = snapshot;
    this.appliedEntries = Math.max(this.appliedEntries, usedEntries, erasedEntries, this.snapshot.entries);
  }
}

function rowOf(names: readonly string[], columns: readonly unknown[]): Row {
  const named = names.slice(0, Math.max(0, columns.length - 1)).map((name, at) => [name, columns[at]]);
  return { ...Object.fromEntries(named), checksum: columns.at(-1) };
}
