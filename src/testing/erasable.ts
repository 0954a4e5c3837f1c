import { epochOfTransfer } from '../protocol/register.ts';
import type { Retired } from '../protocol/retirement.ts';

/**
 * Returns whether the store on SQLite no longer loads a register: a retired one, or the transferred state of an epoch that it
 * has entered, if it has any rule.
 */
export function isErasable(name: string, retired: Retired, epoch: number): boolean {
  return retired.covers(name) || (retired.entries > 0 && (epochOfTransfer(name) ?? Number.POSITIVE_INFINITY) <= epoch);
}
