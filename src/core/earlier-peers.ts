import type { Store } from '../ports.ts';
import type { MemberId } from '../protocol/ballot.ts';

/*
 * Finds the processes that run an earlier release, which lacks some ability. The session of a process shows its release.
 */

type Ability = (session: string) => boolean;

/** Returns a member that last ran a release without an ability. A member that this store has never met does not count. */
export function memberWithout(
  hasAbility: Ability,
  { identity, peers }: Pick<Store, 'identity' | 'peers'>,
): MemberId | undefined {
  return identity.members.find((member) => {
    const session = peers.get(member)?.session ?? '';
    return session !== '' && !hasAbility(session);
  });
}

/**
 * Returns a learner or an observer that runs a release without an ability.
 * @param nonVoters those that this member hears, by their sessions.
 */
export function nonVoterWithout(hasAbility: Ability, nonVoters: ReadonlyMap<string, MemberId>): MemberId | undefined {
  return [...nonVoters].find(([session]) => !hasAbility(session))?.[1];
}
