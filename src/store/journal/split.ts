import type { Change } from '../../protocol/register.ts';

/*
 * Reading a register loads and verifies its whole block, so blocks are small. Each block also costs a write some time and
 * a part of a page, so they are no smaller than three values of 4 KiB. A larger register has a block of its own.
 */

const REGISTERS_MAX = 64;
const BYTES_MAX = 12_800;

/**
 * Divides the changes of a save into commits, in their order.
 * @param isWritten returns whether an earlier block has the proposal of a change.
 */
export function splitIntoCommits(changes: readonly Change[], isWritten: (change: Change) => boolean): Change[][] {
  const commits: Change[][] = [];
  let bytes = 0;
  for (const change of changes) {
    const proposal = isWritten(change) ? undefined : change.after.accepted?.proposal;
    // The numbers of a register add a few bytes.
    const own = change.name.length + (proposal === undefined ? 0 : proposal.opId.length + proposal.value.length);
    const last = commits.at(-1);
    if (last !== undefined && last.length < REGISTERS_MAX && bytes + own <= BYTES_MAX) {
      last.push(change);
      bytes += own;
    } else {
      commits.push([change]);
      bytes = own;
    }
  }
  return commits;
}
