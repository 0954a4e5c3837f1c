import type { Store } from '../../common/ports.ts';
import type { Decide } from '../../protocol/messages.ts';
import { entriesAfter } from '../../protocol/retirement-log.ts';
import type { Rules } from '../../protocol/rules.ts';
import { GoneError, heldAt, type Source } from './source.ts';

interface RulesContext {
  readonly store: Pick<Store, 'retired'>;
  readonly rules: Pick<Rules, 'mustTakeRules' | 'decisionIn'>;
}

/**
 * Makes the journal of a peer safe to read although it leaves retired registers out: this member applies the peer's
 * rules before it sees a page.
 * @param take saves decisions. Resolves once they are on disk.
 */
export function withRulesFirst(
  { store, rules }: RulesContext,
  source: Source,
  take: (decides: readonly Decide[]) => Promise<void>,
): Source {
  return async (pull) => {
    const page = await source(pull);
    const { retirements = 0 } = page;
    while (rules.mustTakeRules(store.retired.entries, retirements)) {
      const names = entriesAfter(store.retired.entries, retirements);
      const held = await heldAt(source, names);
      const decides = names.map((name): Decide => {
        const decision = rules.decisionIn(held.get(name));
        if (decision === null) throw new GoneError(page.sender.member);
        return { type: 'decide', name, decision };
      });
      await take(decides);
    }
    return page;
  };
}

/** Leaves out the names that a store has retired. It lacks none of them, whatever it holds. */
export function unretired({ retired }: Pick<Store, 'retired'>, names: readonly string[]): readonly string[] {
  return retired.size === 0 ? names : names.filter((name) => !retired.covers(name));
}
