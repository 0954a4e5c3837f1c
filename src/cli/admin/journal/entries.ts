import { UnavailableError } from '../../../common/contract/errors.ts';
import type { Retirement, Retirements } from '../../../common/contract/retirement.ts';
import { JOURNAL_END, JOURNAL_START, type Pulled } from '../../../common/formats/journal.ts';
import type { Source } from '../../../node/follow/source.ts';
import { applyAmong, decodeEntry, entriesAfter } from '../../../protocol/retirement-log.ts';

/**
 * Pulls the entries of the log of retirement after a number, up to `last`, which the member has applied.
 * @returns pages that have nothing but those entries, in order and decided.
 * @throws UnavailableError if the member does not send one of them.
 */
export async function* pullEntries(source: Source, after: number, last: number): AsyncGenerator<Pulled> {
  for (let pulled = after; pulled < last;) {
    const names = entriesAfter(pulled, last);
    const page = await source({ type: 'pull', after: JOURNAL_START, withProposals: true, names });
    const { registers, sender } = page;
    if (registers.length === 0 || registers.some(({ name, decided }, at) => name !== names[at] || !decided)) {
      throw new UnavailableError(
        `Member ${sender.member} has retired names, but did not send its rules. See \`stele status\`, and run the same command again.`,
      );
    }
    pulled += registers.length;
    yield page;
  }
}

/**
 * Brings a table up to a number of entries that a member has applied, or further. An empty table starts from that of the
 * member, so that the cost does not grow with the log.
 * @throws UnavailableError if the member does not send its rules.
 */
export async function takeRules(source: Source, rules: Retirements, entries: number): Promise<void> {
  const table = rules.entries === 0 && entries > 0 ? await pullTable(source) : undefined;
  // Another source may have filled it meanwhile.
  if (table !== undefined && rules.entries === 0) rules.apply(table.rules, table.entries);
  for await (const { registers } of pullEntries(source, rules.entries, entries)) {
    applyAmong(rules, new Map(registers.map((entry) => [entry.name, entry])));
  }
}

/**
 * Pulls the rules of a member. They cover all that its first `entries` do; later pages may have later rules too.
 * @returns undefined if it has restarted, or the rules of one name exceed a page.
 */
async function pullTable(source: Source): Promise<{ rules: readonly Retirement[]; entries: number } | undefined> {
  const rules: Retirement[] = [];
  let first: Pulled | undefined;
  for (let next: number | undefined = 0; next !== undefined;) {
    const page: Pulled = await source({ type: 'pull', after: JOURNAL_END, withProposals: false, table: next });
    first ??= page;
    if (page.table === undefined || page.sender.session !== first.sender.session) return undefined;
    rules.push(...decodeEntry(new TextEncoder().encode(page.table.rules)));
    next = page.table.next;
  }
  return { rules, entries: first?.retirements ?? 0 };
}

/** Makes a source add the rules of its member to a table, before it returns a page that they have left holes in. */
export function withRules(source: Source, rules: Retirements): Source {
  return async (pull) => {
    const page = await source(pull);
    await takeRules(source, rules, page.retirements ?? 0);
    return page;
  };
}
