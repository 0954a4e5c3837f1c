import { stat } from 'node:fs/promises';
import { BadInputError } from '../../../common/contract/errors.ts';
import { counted } from '../../../common/contract/mark-words.ts';
import type { Pulled } from '../../../common/formats/journal.ts';
import { isRetirementEntry } from '../../../protocol/register.ts';
import type { SavedContents, SavedRegister } from '../../../store/restored-registers.ts';
import { readBackup, type Summary, summaryOf } from '../backup/backup-file.ts';
import { isOfStream } from '../backup/stream-pages.ts';
import type { Oversight } from './doubts.ts';
import type { Copy } from './one-cluster.ts';
import { savedIn } from './saved-registers.ts';

/** What is left of a cluster. */
export interface Remains {
  /** The stores and backups of members and observers. */
  readonly journals: readonly Copy[];
  /** The backups of the stream of decisions. */
  readonly streams: readonly Copy[];
  /** The entries of the log of retirement in the journals. */
  readonly entries: readonly SavedRegister[];
}

/**
 * Verifies backups, so that a damaged one is found before anything is created.
 * @throws BadInputError if one is damaged, or is no file.
 */
export async function remainsIn(files: readonly string[]): Promise<Remains & { readonly summaries: Summary[] }> {
  const entries: SavedRegister[] = [];
  const addEntries = (page: Pulled) => entries.push(...savedIn(page).filter(({ name }) => isRetirementEntry(name)));
  const backups: (Copy & Summary)[] = [];
  for (const path of files) {
    await requireRereadable(path);
    backups.push({ ...(await summaryOf(path, addEntries)), path, pages: () => readBackup(path) });
  }
  const journals = backups.filter((backup) => !isOfStream(backup)).map(({ path, pages }) => ({ path, pages }));
  // Every member must choose the same value if two streams differ, in whatever order it gets the files.
  const streams = backups.filter(isOfStream).sort((a, b) => (a.sha256 < b.sha256 ? -1 : 1));
  return { journals, streams, entries, summaries: backups };
}

async function requireRereadable(path: string): Promise<void> {
  const found = await stat(path).catch(() => undefined);
  if (path !== '-' && (found === undefined || found.isFile() || found.isDirectory())) return;
  throw new BadInputError(
    `${path} is not a file. A recovery reads each backup several times, so it needs a file, and cannot use a pipe or standard input. Nothing was created. Save the backup in a file first.`,
  );
}

export interface MergeListeners extends Oversight {
  /** Receives the number of registers in the new store, and the completed part of the work, from 0 to 1. */
  readonly onProgress: (registers: number, share: number) => void;
}

/**
 * Returns the contents of a new store. A decision in the stream outranks an undecided vote, which may have lost. It
 * yields to a decision in a journal, because others than the members may have published to the stream.
 *
 * Reading the registers throws a BadInputError if two journals hold different decisions, after all of those are named.
 * A decision of the stream that is left out is a doubt.
 */
export function mergedContents({ journals, streams, entries }: Remains, listeners: MergeListeners): SavedContents {
  const copies = [...journals, ...streams];
  let current: Copy | undefined;
  let conflicts = 0;
  let share = 0;
  async function* registers() {
    for (const [at, copy] of copies.entries()) {
      current = copy;
      for await (const page of copy.pages()) {
        share = (at + shareOf(page)) / copies.length;
        yield savedIn(page);
      }
      if (at === journals.length - 1 && conflicts > 0) throw contradiction();
    }
    if (conflicts > 0) listeners.confirm?.([ofLeftOut(conflicts)]);
  }
  return {
    entries,
    registers: registers(),
    onSaved: (count) => listeners.onProgress(count, share),
    onConflict: ({ name, accepted }, held) => {
      conflicts += 1;
      const [first, second] = [held, accepted.proposal].map(({ opId }) => JSON.stringify(opId));
      const outcome = streams.some((stream) => stream === current) ? ', which is left out' : '';
      listeners.warn?.(
        `conflict: register ${name} has two values: that of operation ${first}, and in ${current?.path} that of operation ${second}${outcome}.`,
      );
    },
  };
}

/** Returns the part of its journal that is read after a page, from 0 to 1. */
export function shareOf({ next, sender }: Pulled): number {
  return Math.min(1, next.commit / Math.max(1, sender.commits));
}

function ofLeftOut(conflicts: number): string {
  return `The new cluster would lack ${counted(conflicts, 'decision')} of the stream, whose writers may have been told that they won: see each conflict above.`;
}

function contradiction(): BadInputError {
  return new BadInputError(
    'These copies contradict each other, so nothing was created. Leave out those of another cluster, or those whose values must not stay: see docs/RUNBOOK.md#members-hold-different-decisions',
  );
}
