import type { Registers } from '../../index.ts';
import { untyped } from '../doubles.ts';
import { keepMsOf } from './options.ts';

/*
 * With `keep`, the chain of a key is below a token with a time, `<scope>.<token>.<hash>`, so that a mark retires it.
 *
 * A key that has a time is that token. For any other key, time is divided into periods that are a little longer than
 * `keep`, and the register `<scope>.<period>.<hash>` names the period that has the chain. A call proposes its own period
 * there, then proposes the winner for the next period, and follows the winner of that. Calls less than `keep` apart are
 * in the same period or in adjacent ones, so they share a register, and follow the same winner.
 *
 * Tokens are stored, so the same `keep` must give the same periods in every release.
 */

/** Keys with a time from 2004 to 2109. Text that only looks like a UUIDv7 or a ULID rarely begins in this way. */
const UUID_7 = /^0[1-3][\da-f]{6}-[\da-f]{4}-7[\da-f]{3}-[89ab][\da-f]{3}-[\da-f]{12}$/i;
const ULID = /^0[1-3][\dA-HJKMNP-TV-Z]{24}$/i;

/** The allowance for the difference between two clocks and the time of two writes, unless `keep` is shorter. */
const MARGIN_MS = 300_000;
/** The hex digits of the id that fit into a name beside the token: 128 bits. */
const HASH_DIGITS = 32;

interface KeptKey {
  readonly scope: string;
  readonly keep: string;
  readonly key: string;
  readonly id: string;
}

/** Returns the name below which the chain of a key is. */
export async function chainOf(registers: Registers, { scope, keep, key, id }: KeptKey): Promise<string> {
  const nameAt = (token: string) => `${scope}.${token}.${id.slice(0, HASH_DIGITS)}`;
  if (UUID_7.test(key) || ULID.test(key)) return nameAt(key);
  const periods = periodsAt(Date.now(), keepMsOf(keep));
  let winner: Uint8Array = new TextEncoder().encode(periods[0]);
  for (const period of periods) winner = (await untyped(registers).write(nameAt(period), winner)).bytes;
  return nameAt(new TextDecoder().decode(winner));
}

/** Returns the tokens of the present period and the next. Their times are the margin after their ends. */
function periodsAt(nowMs: number, keepMs: number): readonly [string, string] {
  const marginMs = Math.min(keepMs, MARGIN_MS);
  const periodMs = keepMs + marginMs;
  const endMs = (Math.floor(nowMs / periodMs) + 1) * periodMs;
  return [tokenOf(endMs + marginMs), tokenOf(endMs + periodMs + marginMs)];
}

/** Returns the least UUIDv7 of a time. Unlike a date, it can stand for a period of any length. */
function tokenOf(timeMs: number): string {
  const hex = timeMs.toString(16).padStart(12, '0');
  return `${hex.slice(0, 8)}-${hex.slice(8)}-7000-8000-000000000000`;
}
