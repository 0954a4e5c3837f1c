import type { Store } from '../../common/ports.ts';
import { retirementEntryOf } from '../../protocol/register.ts';
import type { QuorumRead } from './copy.ts';

/**
 * Asks a majority whether a store has every rule of retirement that was made before the call. Only a member that has
 * them all may publish an old decision: the others may have erased it. Resolves with false in any doubt.
 */
export function hasAllRules(store: Pick<Store, 'retired'>, read: QuorumRead): Promise<boolean> {
  const next = retirementEntryOf(store.retired.entries + 1);
  return new Promise((resolve) => read(next, (result) => resolve(result?.outcome === 'empty')));
}
