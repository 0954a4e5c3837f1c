import { JOURNAL_END } from '../../common/formats/journal.ts';
import type { Store } from '../../common/ports.ts';
import type { Lifetime } from '../../common/timing/lifetime.ts';
import type { Replica } from '../../protocol/epochs.ts';
import { majority } from '../../protocol/quorum.ts';
import type { Rules } from '../../protocol/rules.ts';
import type { CatchUpParts } from './catch-up.ts';
import { countsIn, ignoreSetback } from './source.ts';

/** The pause before a member is asked again, or one that was not heard is looked for. */
const AGAIN_MS = 100;

interface RulesContext {
  readonly store: Pick<Store, 'identity'>;
  readonly rules: Pick<Rules, 'countsForList'>;
  readonly lifetime: Lifetime;
}

interface RulesParts extends Pick<CatchUpParts, 'up' | 'sourceOf'> {
  /** Returns the epoch whose members this store knows. */
  readonly epoch: () => number;
}

/**
 * Applies the rules of retirement that were made before the call, for a store without a vote. A majority has applied
 * each of them, so it reads the end of enough journals to meet every majority, and `sourceOf` takes their rules. The
 * journals of an epoch that may have ended do not count.
 * @param onDone not called if the lifetime ends first.
 */
export function takeFirstRules(context: RulesContext, { up, sourceOf, epoch }: RulesParts, onDone: () => void): void {
  const { members } = context.store.identity;
  const lifetime = context.lifetime.child();
  /** The epoch in which the journal of each member has counted. */
  const counted = new Map<string, number>();
  const read = async (replica: Replica, inEpoch: number) => {
    const source = sourceOf(replica);
    const { sender } = await source({ type: 'pull', after: JOURNAL_END, withProposals: false });
    if (sender.epoch === inEpoch && (await countsIn(inEpoch, source, context.rules)))
      counted.set(replica.member, inEpoch);
  };
  const follow = async (member: string) => {
    for (; !lifetime.hasEnded; await lifetime.sleep(AGAIN_MS)) {
      const storeId = up().get(member)?.storeId;
      if (storeId === undefined || counted.get(member) === epoch()) continue;
      await read({ member, storeId }, epoch()).catch(ignoreSetback);
      const journals = [...counted.values()].filter((one) => one === epoch()).length;
      if (lifetime.hasEnded || journals + majority(members.length) <= members.length) continue;
      lifetime.end();
      onDone();
    }
  };
  for (const member of members) lifetime.run(follow(member));
}
