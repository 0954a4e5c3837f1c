import type { Loss } from '../admin/recovery/loss.ts';
import type { Assessment } from '../admin/recovery/rewrite.ts';

/** Describes what a plain rewrite may lack, for the operator. */
export function describeRewrite({ loss, missingLogs }: Assessment): string {
  if (loss.isNone || missingLogs.length === 0) return describeLoss(loss);
  return `Acknowledged writes may be missing: the members whose stores have all their files are no majority. ${describeMissingLogs(missingLogs)}`;
}

/** Names the write-ahead logs that are missing, and says what to do. */
export function describeMissingLogs(logs: readonly string[]): string {
  return `The latest votes of a store that was not closed are in its -wal file, and these are missing or empty: ${logs.join(', ')}. If the original directories have them, copy each whole directory again, and repeat this command.`;
}

/** Describes what may be missing, for the operator. */
export function describeLoss({ isNone, mayHaveEnded, lost }: Loss): string {
  if (isNone) return 'Nothing is missing, unless one of these stores is an old copy: they are a majority.';
  if (mayHaveEnded) {
    return 'These stores stopped voting during a change of members. Registers that were decided without them, also by later members, are missing. They cannot tell whether there are any.';
  }
  const names = lost.map(({ member }) => member).join(', ');
  const checked = lost.map(({ member, seen, heard }) => `of ${member} up to commit ${seen} of at least ${heard}`);
  return `The stores of ${names} are lost. A register is missing only if it was decided without the remaining members: while they were down, cut off or behind, or in the last moment. These stores cannot tell whether that happened. They had checked the journal ${checked.join(', ')}; this check runs seconds behind the writes.`;
}
