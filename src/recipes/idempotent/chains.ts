import type { Registers } from '../../index.ts';
import { untyped } from '../doubles.ts';
import { ignoreRetired, retirementIn } from '../retired.ts';
import { type Fingerprints, fingerprintOfTexts, isSameRequest } from './fingerprint.ts';
import { keepMsOf, type Scope, type Settings } from './options.ts';
import { escapesStrictMarks, MARGIN_MS, periodsAt, timeIn, tokenOf } from './periods.ts';
import { ensureScope, type Layout } from './scopes.ts';
import { type Chain, forwardTo, Steps } from './steps.ts';

/*
 * Every copy of a service must meet the others in the first register of a chain, and a key may already have a history
 * under another name, such as that in an earlier scope. So it first takes that register, with a forward.
 */

/** The hex digits of the id that fit into a name beside the token: 128 bits. */
const HASH_DIGITS = 32;

export interface KeyedRequest extends Fingerprints {
  readonly caller: string;
  readonly key: string;
}

/** Returns the chain at which the history of a key begins. */
export async function firstChainOf(registers: Registers, settings: Settings, request: KeyedRequest): Promise<Chain> {
  const { keep, earlier } = settings;
  const layout = await ensureScope(registers, settings, 'present');
  const own = await chainIn(registers, layout, request);
  if (keep !== undefined && outlivesKeep(request.key, keepMsOf(keep))) {
    const soon = { name: nameAt(layout.root, tokenOf(Date.now() + MARGIN_MS), own.id), id: own.id };
    await new Steps(registers, own).note(1, forwardTo(soon, request));
  }
  const first = await meetOtherKeep(registers, layout, own, request);
  if (earlier === undefined) return first;
  try {
    const layoutBefore = await ensureScope(registers, earlier, 'earlier');
    const before = await chainIn(registers, layoutBefore, request);
    await new Steps(registers, before).note(1, forwardTo(first, request));
    return await meetOtherKeep(registers, layoutBefore, before, request);
  } catch (error) {
    // The forward of a key with a time expires with the earlier `keep`, which may be the shorter one.
    if (retirementIn(error) === undefined || (await new Steps(registers, first).find(1)) === undefined) throw error;
    return first;
  }
}

/** Returns the chain of a key in an earlier scope, without forwarding it to the present one. */
export async function earlierChainOf(registers: Registers, earlier: Scope, request: KeyedRequest): Promise<Chain> {
  const layout = await ensureScope(registers, earlier, 'earlier');
  return await meetOtherKeep(registers, layout, await chainIn(registers, layout, request), request);
}

/** Returns the chain that a request has under the other `keep` of its scope if it began only there, or else its own. */
async function meetOtherKeep(
  registers: Registers,
  { other }: Layout,
  own: Chain,
  request: KeyedRequest,
): Promise<Chain> {
  if (other === undefined) return own;
  try {
    const theirs = new Steps(registers, await chainIn(registers, other, request));
    if (theirs.name === own.name) return own;
    // Without a `keep`, the forward of each key would stay for ever.
    const step = await (other.keep === undefined ? theirs.find(1) : theirs.note(1, forwardTo(own, request)));
    if (step?.type !== 'claim' || step.forward?.name === own.name || !isSameRequest(step, request)) return own;
    const begun = await new Steps(registers, own).find(1);
    return begun?.type === 'claim' && begun.forward === undefined ? own : { name: theirs.name, id: theirs.id };
  } catch (error) {
    return ignoreRetired(error) ?? own;
  }
}

/** Returns whether a mark would reach the time in a key much later than `keep` from now, or never. */
function outlivesKeep(key: string, keepMs: number): boolean {
  const timeMs = timeIn(key, keepMs);
  return timeMs !== undefined && (timeMs > Date.now() + Math.max(keepMs, MARGIN_MS) || escapesStrictMarks(key, timeMs));
}

/** Returns the chain of a key in one scope. `periods.ts` explains the names under `keep`. */
async function chainIn(
  registers: Registers,
  { scope, keep, root }: Layout,
  { caller, key }: KeyedRequest,
): Promise<Chain> {
  const id = await fingerprintOfTexts([scope, caller, key]);
  if (keep === undefined) return { name: `${root}.${id}`, id };
  if (timeIn(key, keepMsOf(keep)) !== undefined) return { name: nameAt(root, key, id), id };
  const periods = periodsAt(Date.now(), keepMsOf(keep));
  let winner: Uint8Array = new TextEncoder().encode(periods[0]);
  for (const period of periods) winner = (await untyped(registers).write(nameAt(root, period, id), winner)).bytes;
  return { name: nameAt(root, new TextDecoder().decode(winner), id), id };
}

const nameAt = (root: string, token: string, id: string) => `${root}.${token}.${id.slice(0, HASH_DIGITS)}`;
