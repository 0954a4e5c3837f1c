import type { Change } from '../../protocol/register.ts';

/*
 * Reading a register loads and verifies its whole block, so blocks are small. Each block also costs a write some time and
 * a part of a page, so a few larger registers may share one. A register beyond these limits has a block of its own.
 */

const REGISTERS_MAX = 64;
const BYTES_MAX = 8_192;
const FEW_REGISTERS = 3;
const BYTES_MAX_OF_FEW = 16_384;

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
    if (last !== undefined && fits(last.length + 1, bytes + own)) {
      last.push(change);
      bytes += own;
    } else {
      commits.push([change]);
      bytes = own;
    }
  }
  return commits;
}

function fits(registers: number, bytes: number): boolean {
  return registers <= REGISTERS_MAX && bytes <= (registers <= FEW_REGISTERS ? BYTES_MAX_OF_FEW : BYTES_MAX);
}
