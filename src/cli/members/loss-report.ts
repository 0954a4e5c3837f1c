import type { Loss } from '../../admin/recovery/loss.ts';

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
