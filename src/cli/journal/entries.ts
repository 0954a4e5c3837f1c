import { UnavailableError } from '../../contract/errors.ts';
import type { Retirements } from '../../contract/retirement.ts';
import type { Source } from '../../follow/source.ts';
import { JOURNAL_START, type Pulled } from '../../formats/journal.ts';
import { applyAmong, entriesAfter } from '../../protocol/retirement-log.ts';

/**
 * Pulls the entries of the log of retirement after a number, up to `last`, which the member has applied.
 * @returns pages that have nothing but those entries, in order and decided.
 * @throws UnavailableError if the member does not send one of them.
 */
export async function* pullEntries(source: Source, after: number, last: number): AsyncGenerator<Pulled> {
  for (let pulled = after; pulled < last; ) {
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

/** Makes a source add the rules of its member to a table, before it returns a page that they have left holes in. */
export function withRules(source: Source, rules: Retirements): Source {
  return async (pull) => {
    const page = await source(pull);
    for await (const { registers } of pullEntries(source, rules.entries, page.retirements ?? 0)) {
      applyAmong(rules, new Map(registers.map((entry) => [entry.name, entry])));
    }
    return page;
  };
}
