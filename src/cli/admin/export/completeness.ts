import { majority } from '../../../protocol/quorum.ts';
import { clashAmong, type Seat } from '../cluster/answers.ts';
import { no, unknown, type Verdict, YES } from '../verdict.ts';

/**
 * Judges whether the journals of some members hold all decisions of one cluster, and no others. At least one member of
 * any majority has accepted each decision.
 * @param size the number of members in their epoch, which must not have ended: see `countsForList`.
 */
export function holdAllDecisions(members: readonly Seat[], size: number): Verdict {
  const clash = clashAmong(members);
  if (clash !== null)
    return no(
      `Several clusters serve on this prefix, so nothing was exported. Stop all but one. The evidence: ${clash}`,
    );
  const ids = new Set(members.map(({ member }) => member));
  if (ids.size >= majority(size)) return YES;
  return unknown(
    `The journals of ${majority(size)} members are needed, but only ${ids.size} could be read, so registers may be missing. See \`stele status\`, and run the same command again.`,
  );
}
