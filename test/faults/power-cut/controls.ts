import type { Edit } from '../../support/edited-source.ts';
import { cutCopies } from './copies.ts';
import {
  cutAfterEveryWord,
  cutEverywhere,
  cutMigration,
  cutNextStart,
  type Explore,
  endAtSyncs,
  endInCompaction,
  loseLog,
  retiring,
  tearHeaders,
} from './explore.ts';

/** A mistake planted on purpose: a tool that does not notice it tests nothing. */
export interface Control {
  readonly name: string;
  /** Whether CI plants it. A long run plants all. */
  readonly isInCi?: true;
  readonly edits: readonly Edit[];
  readonly explore: Explore;
}

/** Makes everything that happens after a while happen at once: the log begins again after a few pages, and the index is saved at every commit. */
export const HURRIED: readonly Edit[] = [
  {
    file: 'store/sqlite/database.ts',
    from: 'wal_autocheckpoint: 1_000',
    to: 'wal_autocheckpoint: 12',
  },
  { file: 'store/sqlite/database.ts', from: 'wal_autocheckpoint: 256', to: 'wal_autocheckpoint: 6' },
  { file: 'store/index/snapshots.ts', from: 'REPLAY_REGISTERS = 131_072', to: 'REPLAY_REGISTERS = 8' },
  { file: 'store/index/keydir.ts', from: 'SEGMENT_BITS = 8', to: 'SEGMENT_BITS = 2' },
];

/** For lives that retire: erasing makes no pauses and shrinks small files, and two names make a run in the file. */
export const HURRIED_ERASING: readonly Edit[] = [
  { file: 'store/erase/eraser.ts', from: 'gatherMs = 500', to: 'gatherMs = 0' },
  { file: 'store/background/pace.ts', from: 'if (workMs >= TIMER_MS)', to: 'if (false)' },
  { file: 'store/erase/free-pages.ts', from: 'FREE_BYTES_MIN = 1_048_576', to: 'FREE_BYTES_MIN = 0' },
  { file: 'store/names/runs.ts', from: 'SORTED_NAMES = 4_096', to: 'SORTED_NAMES = 1' },
  { file: 'store/names/runs.ts', from: 'MERGED_RUNS = 8', to: 'MERGED_RUNS = 2' },
];

export const CONTROLS: readonly Control[] = [
  {
    name: 'a state that is dropped before the rule is saved',
    edits: [
      ...HURRIED_ERASING,
      {
        file: 'store/sqlite-store.ts',
        from: 'const saving = this.#commits.save(changes);',
        to: `if (decidesEntry(changes)) {
          this.retired.apply(JSON.parse(Buffer.from(changes[0].after.accepted.proposal.value).toString()));
          this.#pace.wake(this.#eraser);
          while (this.erasure.erasedEntries < this.retired.entries) await new Promise((done) => setTimeout(done, 1));
        }
        const saving = this.#commits.save(changes);`,
      },
      // Without the check of the start, so that the loss itself has to be noticed.
      { file: 'store/erase/progress.ts', from: 'if (entries >= usedEntries) return;', to: 'return;' },
    ],
    explore: (lab, _, ...others) => retiring(endAtSyncs)(lab, 1, ...others),
  },
  {
    name: 'old copies of rows that are left in the pages of SQLite',
    edits: [
      ...HURRIED_ERASING,
      { file: 'store/sqlite/scrubber.ts', from: 'await handle.write(ZEROS, 0, to - from, at + from);', to: ';' },
    ],
    explore: (lab, _, ...others) => retiring(cutAfterEveryWord)(lab, 1, ...others),
  },
  {
    name: 'old copies of rows in pages that changed after the one scan of the file',
    edits: [
      ...HURRIED_ERASING,
      { file: 'store/sqlite/scrubber.ts', from: 'if (frames === 0) return false;', to: 'return false;' },
    ],
    explore: retiring(cutAfterEveryWord),
  },
  {
    name: 'a compacted copy that replaces the journal before it is on disk',
    edits: [
      {
        file: 'store/compact.ts',
        from: 'await prepareToRead(database);',
        to: "await database.exec('PRAGMA synchronous = OFF');",
      },
      { file: 'store/compact.ts', from: 'for await (const _ of scrubber.run());', to: '' },
      { file: 'store/compact.ts', from: "await syncToDisk(copy, 'file');", to: '' },
    ],
    explore: endInCompaction,
  },
  {
    name: 'a commit that is not synced',
    isInCi: true,
    edits: [
      {
        file: 'store/sqlite/database.ts',
        from: "synchronous: 'FULL'",
        to: "synchronous: 'NORMAL'",
      },
    ],
    explore: cutAfterEveryWord,
  },
  {
    name: 'an answer before the save',
    edits: [
      {
        file: 'store/commits.ts',
        from: 'await this.#journal.append(blocks);',
        to: 'setImmediate(() => void this.#journal.append(blocks));',
      },
    ],
    explore: cutAfterEveryWord,
  },
  {
    name: 'a part of the index that is saved before the commits that it names',
    edits: [
      { file: 'store/index/snapshots.ts', from: 'await this.#commits.settled(Math.min(...this.#lasts));', to: '' },
      // The mistake shows only if the index overtakes a commit, as it does on a slow disk.
      {
        file: 'store/commits.ts',
        from: 'if (blocks.length > 0) await',
        to: 'await new Promise((done) => setTimeout(done, 100)); if (blocks.length > 0) await',
      },
    ],
    explore: cutEverywhere,
  },
  {
    name: 'a part of the index that covers what only blocks know of peers',
    edits: [
      {
        file: 'store/commits.ts',
        from: 'replayedFrom > this.#peersFlushed ? this.flushPeers() : ',
        to: '',
      },
      // The mistake shows only if the index is saved after the last commit. A close would otherwise race with that.
      { file: 'store/index/snapshots.ts', from: 'while (!this.#isEnding && ', to: 'while (' },
    ],
    explore: cutEverywhere,
  },
  {
    name: 'a start that does not save its incarnation',
    edits: [{ file: 'store/open.ts', from: 'await writeIdentity(database, identity);', to: '' }],
    explore: cutAfterEveryWord,
  },
  {
    name: 'a migration in more than one transaction',
    edits: [
      { file: 'store/migrations/migrate.ts', from: "await database.exec('BEGIN');", to: '' },
      { file: 'store/migrations/migrate.ts', from: "await database.exec('COMMIT');", to: '' },
    ],
    explore: cutMigration,
  },
  {
    name: 'a backup whose name is not synced',
    edits: [{ file: 'cli/admin/files/whole-file.ts', from: 'await syncName(path);', to: '' }],
    explore: cutCopies,
  },
  {
    name: 'a continued export that is not synced',
    edits: [{ file: 'cli/export-output.ts', from: 'if (!isStream) await save(', to: 'if (isNew) await save(' }],
    explore: cutCopies,
  },
  {
    name: 'a new store whose name is not synced',
    edits: [{ file: 'store/publish.ts', from: "await syncToDisk(dirname(file), 'directory');", to: '' }],
    explore: cutAfterEveryWord,
  },
  {
    name: 'a new store whose bytes are not synced',
    edits: [{ file: 'store/init.ts', from: "await syncToDisk(draft, 'file');", to: '' }],
    explore: cutAfterEveryWord,
  },
  {
    name: "a new store's directories whose names are not synced",
    edits: [{ file: 'store/files.ts', from: "await syncToDisk(dirname(directory), 'directory');", to: '' }],
    explore: cutAfterEveryWord,
  },
  {
    name: 'a start that writes behind what a killed process had not synced',
    edits: [
      { file: 'store/open.ts', from: 'await scrubber.emptyLog();', to: '' },
      // The connection that only looks would sync the log as it closes, though it cannot write to the file.
      {
        file: 'store/check.ts',
        from: 'await prepareToRead(database);',
        to: "await database.exec('PRAGMA synchronous = OFF');",
      },
    ],
    explore: cutNextStart,
  },
  {
    name: 'a start that does not wait for its log to be empty',
    edits: [{ file: 'store/wal/verify-log.ts', from: "await syncToDisk(logOf(file), 'file');", to: ';' }],
    explore: tearHeaders,
  },
  {
    name: 'a watermark that is not synced',
    edits: [{ file: 'store/lock/store-lock.ts', from: 'await this.#own?.sync();', to: '' }],
    explore: loseLog,
  },
  {
    name: 'a watermark that is raised for the first log only',
    edits: [{ file: 'store/wal/watermark.ts', from: ' && last === this.#salt', to: '' }],
    explore: (lab, _, ...others) => loseLog(lab, 8, ...others),
  },
  {
    name: 'a watermark that is raised before its commit',
    edits: [
      {
        file: 'store/commits.ts',
        from: 'await this.#journal.append(blocks);',
        to: '{ await this.#watermark.afterCommit(extent.commit); await this.#journal.append(blocks); }',
      },
    ],
    explore: cutEverywhere,
  },
  {
    name: 'a torn header that is taken for damage',
    edits: [{ file: 'store/wal/verify-log.ts', from: ' || (await isAllInFile(handle, start, file))', to: '' }],
    explore: tearHeaders,
  },
];
