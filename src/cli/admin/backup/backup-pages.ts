import { JOURNAL_START, type Pulled } from '../../../common/formats/journal.ts';
import { JournalFollower } from '../../../node/follow/follower.ts';
import type { Source } from '../../../node/follow/source.ts';
import { isRetirementEntry, retirementEntryOf } from '../../../protocol/register.ts';
import { pullEntries } from '../journal/entries.ts';

/*
 * A page leaves out the registers that its member has retired. So a backup needs every entry of the log of retirement
 * that the member had applied for any of its pages. Without them, a restored cluster would take those names for new.
 */

/** Tracks which entries the pages of a backup rely on, and which they contain. */
export class EntriesOfBackup {
  /** The highest `retirements` of a page. */
  needed = 0;
  /** Whether a page has an entry, decided or not. Such a backup has format 2. */
  hasAny = false;
  readonly #decided = new Set<string>();

  add({ retirements = 0, registers }: Pulled): void {
    this.needed = Math.max(this.needed, retirements);
    for (const { name, decided } of registers) {
      if (!isRetirementEntry(name)) continue;
      this.hasAny = true;
      if (decided) this.#decided.add(name);
    }
  }

  /** The number of entries that the pages have as decided, up to the first one that they lack. */
  get held(): number {
    let held = 0;
    while (this.#decided.has(retirementEntryOf(held + 1))) held += 1;
    return held;
  }
}

/**
 * Pulls the journal of a member up to its present end, and then the rules that have arrived meanwhile. An empty first
 * page names the stores of the cluster, the time and the stream, as far as the member tells them.
 */
export async function* backupPages(source: Source): AsyncGenerator<Pulled> {
  const { type, sender, replicas, end, stream } = await source({
    type: 'pull',
    after: JOURNAL_START,
    names: [],
    withProposals: false,
    withReplicas: true,
    withTime: true,
  });
  if (replicas !== undefined) yield { type, sender, replicas, end, stream, next: JOURNAL_START, registers: [] };
  const entries = new EntriesOfBackup();
  let last: Pulled | undefined;
  for await (const page of new JournalFollower(source, { withProposals: true }).pages()) {
    entries.add(page);
    last = page;
    yield page;
  }
  if (last === undefined) return;
  // These pages leave nothing out, so the rules that arrive during them are not needed.
  for await (const { registers } of pullEntries(source, entries.held, entries.needed)) yield { ...last, registers };
}
