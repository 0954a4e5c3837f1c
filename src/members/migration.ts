import { PrefixTakenError, type SteleError, StoreVersionError } from '../contract/errors.ts';
import type { Presence } from '../ports.ts';
import { foreignTo, type KnownCluster } from '../protocol/membership.ts';
import { describeClash } from './refusals.ts';

/**
 * Returns why a store of an earlier release must stay as it is; undefined if it may be migrated. That cannot be undone,
 * so nobody on the prefix may need the store as it was, or refuse its member afterwards.
 * @param company the members that serve on the prefix.
 * @param isGreeted whether a member of an earlier release that is not in `company` knows this member.
 */
export function problemWithMigration(
  known: KnownCluster,
  company: readonly Presence[],
  isGreeted: boolean,
): SteleError | undefined {
  const self = { member: known.own.member, cluster: known.cluster };
  const judged = company.map((one) => {
    const isCopy = one.sender.storeId === known.own.storeId;
    return { ...one, clash: isCopy ? ('second-process' as const) : foreignTo(known, one.hello) };
  });
  const isOurs = judged.some(({ clash }) => clash === undefined);
  const taken = judged.find(({ clash }) => clash === 'second-process' || (clash !== undefined && !isOurs));
  if (taken?.clash !== undefined) {
    return new PrefixTakenError(`${describeClash(self, taken.hello, taken.clash)} Nothing was written.`);
  }
  const earlier = judged.filter(({ clash, isEarlier }) => clash === undefined && isEarlier === true);
  if (earlier.length === 0 && !(isGreeted && company.length === 0)) return undefined;
  const names = [...new Set(earlier.map(({ sender }) => sender.member))].sort().join(', ');
  return new StoreVersionError(
    `Other members${names === '' ? '' : ` (${names})`} still run an earlier release, and that could not open the store of ${self.member} any more once this release has. Nothing was changed. Stop all members first, then start all of them with this release.`,
    undefined,
    true,
  );
}
