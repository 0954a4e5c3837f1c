import type { RegisterClient } from '../../index.ts';
import { keepMsOf, type Scope } from './options.ts';
import { PERIOD_END, periodsAt, timeIn, tokenOf } from './periods.ts';

/* A scope without a record of its `keep` may still hold keys that were stored with one. Then its names tell. */

const SAMPLE_NAMES = 100;
const ID = /^[\da-f]{64}$/;
/** Sorts after the UUIDs of our time, and before its ULIDs. */
const BEFORE_ULIDS = '01A';

/** The other settings with which a scope has keys: `unknown` for a `keep` of unknown length, undefined for none. */
export type OtherUse = Scope | 'unknown' | undefined;

/** Returns whether a scope has any key without a `keep`, however many other registers it has. */
export async function hasPermanentKeys(client: RegisterClient, scope: string): Promise<boolean> {
  for await (const { name } of client.list(`${scope}.*.1`)) if (ID.test(name.slice(scope.length + 1, -2))) return true;
  return false;
}

/** Returns how some keys in a flat scope were stored, if that was not with this `keep`. */
export async function otherKeysIn(client: RegisterClient, { scope, keep }: Scope): Promise<OtherUse> {
  const nowMs = Date.now();
  const keepMs = keep === undefined ? 0 : keepMsOf(keep);
  const own = keep === undefined ? [] : periodsAt(nowMs, keepMs);
  // Names are listed in order, so a few from each of these places show every kind.
  const places = ['0', BEFORE_ULIDS, tokenOf(nowMs - keepMs), tokenOf(nowMs), ...own.map((token) => `${token}.z`)];
  const names = (await Promise.all(places.map((place) => namesAfter(client, scope, place)))).flat();
  const isPermanent = names.some(([token = '', step]) => ID.test(token) && step === '1');
  const expiring = names.filter(
    ([token = '', hash = '']) => timeIn(token, 0) !== undefined && /^[\da-f]{32}$/.test(hash),
  );
  if (keep === undefined) return expiring.length > 0 ? 'unknown' : undefined;
  if (isPermanent) return { scope };
  const periods = expiring.flatMap(([token = '', , step]) => (token.endsWith(PERIOD_END) && !step ? [token] : []));
  const live = periods.filter((token) => token > tokenOf(nowMs));
  if (own.every((token) => live.includes(token))) return undefined;
  // The token of the last period is still ahead for a while, and the clock of another copy may be in the next.
  const near = [-1, 0, 1].flatMap((count) => periodsAt(nowMs + count * keepMs, keepMs));
  return live.every((token) => near.includes(token)) ? undefined : 'unknown';
}

/** Lists some names of a scope, each as its tokens below the scope. */
async function namesAfter(client: RegisterClient, scope: string, place: string): Promise<string[][]> {
  const names: string[][] = [];
  for await (const { name } of client.list(`${scope}.>`, { after: `${scope}.${place}`, limit: SAMPLE_NAMES })) {
    names.push(name.slice(scope.length + 1).split('.'));
  }
  return names;
}
