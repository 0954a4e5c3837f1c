import { LRUCache } from 'lru-cache';
import { type Registers, WaitTimeoutError } from '../../index.ts';
import { untyped } from '../doubles.ts';
import { repeated, TRIES_MAX } from '../outages.ts';
import { fingerprintOfTexts } from './fingerprint.ts';
import { HeldLease } from './held-lease.ts';
import { type ClaimStep, leaseLeftMs, newLease } from './lease.ts';
import { LEASE } from './options.ts';
import { decidedWithin, Steps } from './steps.ts';

/*
 * Calls take turns to fill one register. Their claims and releases are a chain (steps.ts) at `<register>.claim`. It has
 * no result: the register itself ends it.
 */

/** Leaves room in the 255 bytes of a name for `.claim`, a step, a term and `.asked`. */
const NAME_LENGTH_MAX = 224;
const HASH_DIGITS = 32;

/** The claims that this process has given up, by the id of their write. Its own calls do not wait for their leases. */
const abandoned = new LRUCache<string, true>({ max: 1_000 });

/** The right to fill a register. */
export interface Turn {
  readonly lease: HeldLease;
  /** Lets the next call have its turn without a wait for the lease. Never rejects. */
  release(): Promise<void>;
}

/** The limits of the wait for a turn. */
export interface Wait {
  readonly signal: AbortSignal | undefined;
  readonly timeoutMs: number;
  /** The end of `timeoutMs`, by `performance.now()`. */
  readonly untilMs: number;
}

/**
 * Waits until no other call holds a lease on a register, and takes one. Returns undefined once the register is decided.
 * @throws WaitTimeoutError, or the reason of the signal.
 */
export async function takeTurn(registers: Registers, name: string, wait: Wait): Promise<Turn | undefined> {
  const steps = new Steps(untyped(registers), { name: `${await shortened(name)}.claim`, id: name });
  for (let number = 1; ; number += 1) {
    wait.signal?.throwIfAborted();
    const [opId, sinceMs] = [crypto.randomUUID(), performance.now()];
    const claim = { type: 'claim', attempt: number, fingerprint: '', ...newLease(LEASE) } as const;
    const note = () => steps.note(number, claim, opId);
    const step = await repeated(note, (tries) => tries < TRIES_MAX).catch((error: unknown) => {
      abandoned.set(opId, true);
      throw error;
    });
    if (step.type !== 'claim') continue;
    if (step.isOurs) return turnOf(steps, step, sinceMs);
    if (!abandoned.has(step.winner)) await outlast(steps, step, name, wait);
    if ((await steps.registers.find(name)) !== undefined) return undefined;
  }
}

function turnOf(steps: Steps, claim: ClaimStep, sinceMs: number): Turn {
  const release = async () => {
    await steps.note(claim.number + 1, { type: 'released' }).catch(() => abandoned.set(claim.winner, true));
  };
  return { lease: new HeldLease(steps, claim, sinceMs), release };
}

/** Waits until the lease of a claim has ended, or the step after it or the register is decided. */
async function outlast(steps: Steps, claim: ClaimStep, name: string, wait: Wait): Promise<void> {
  const names = [name, steps.nameOf(claim.number + 1)];
  if ((await steps.find(claim.number + 1)) !== undefined) return;
  for (let leftMs = await leaseLeftMs(steps, claim); leftMs > 0; leftMs = await leaseLeftMs(steps, claim)) {
    wait.signal?.throwIfAborted();
    const waitMs = Math.min(leftMs, wait.untilMs - performance.now());
    if (waitMs <= 0) throw new WaitTimeoutError(name, wait.timeoutMs);
    const ending = new AbortController();
    const end = () => {
      wait.signal?.removeEventListener('abort', end);
      ending.abort(wait.signal?.reason);
    };
    wait.signal?.addEventListener('abort', end);
    const waits = names.map((one) => decidedWithin(steps.registers, one, waitMs, ending.signal));
    if ((await Promise.race(waits).finally(end)) !== undefined) return;
  }
}

async function shortened(name: string): Promise<string> {
  if (name.length <= NAME_LENGTH_MAX) return name;
  return name.slice(0, NAME_LENGTH_MAX - HASH_DIGITS) + (await fingerprintOfTexts([name])).slice(0, HASH_DIGITS);
}
