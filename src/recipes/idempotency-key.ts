import { LRUCache } from 'lru-cache';
import { type CallOptions, type Decided, type Registers, ValueError, type WriteOutcome } from '../index.ts';
import { assertFunction, assertOptions, refuse } from './arguments.ts';
import { bytesAs, classInOpId, classOfBytes, opIdWith } from './bytes.ts';
import { isOutageLasting, untyped } from './doubles.ts';
import { foreignValue } from './foreign-value.ts';
import type { HeldLease } from './idempotent/held-lease.ts';
import { LEASE } from './idempotent/options.ts';
import { isRecord } from './idempotent/steps.ts';
import { type Turn, takeTurn, type Wait } from './idempotent/turns.ts';
import { tracked } from './in-progress.ts';
import { afterEffect, mayPass, repeated, TRIES_MAX } from './outages.ts';
import { sentenceOfLoss, snapshotOfResult, whyNeverWritten } from './results.ts';

const UNWRITTEN_MAX = 1_000;
/** The default wait for another call. It outlasts the lease of one that has died. */
const WAIT_MS = 2 * LEASE.leaseMs;

/** The register of a key. A note that typed registers have rejected has no `winner`. */
type Found = Pick<Decided, 'name' | 'value' | 'bytes'> & { readonly winner?: string };

/** Repeats a write through an outage. */
type Persist = (write: () => Promise<WriteOutcome>) => Promise<WriteOutcome>;

/** The results that could not be written, by their keys. The next call writes its result, and runs no handler. */
const unwrittenOf = new WeakMap<Registers, LRUCache<string, { readonly result: unknown }>>();

/**
 * Runs a handler under an idempotency key, in one of all calls with that key. The others wait for its result, 60
 * seconds by default. The handler can run again after an error or a crash.
 *
 * The result is in the register `key`, and the claims are below `<key>.claim`.
 *
 * If the handler throws, the next call runs it again. So it does after 30 seconds if the runner has died or is cut off,
 * and after an hour if the handler has not ended. So pass the key to the systems that the handler changes. Use a new key
 * for each request: a second request with the same key gets the result of the first.
 *
 * If an outage keeps the result from being written, the process keeps trying for up to an hour. The next call with the
 * same client writes that result instead of running the handler.
 * @param handler Its result is JSON or bytes, at most 65,536 bytes; null if there is none. Every call gets the
 * stored form, in which a `Date` is text.
 * @param options `timeoutMs`, 60,000 by default, and `signal` end the wait for another call with the key. They stop
 * neither a handler nor the write of its result.
 * @throws WaitTimeoutError if the handler of another call has not ended in time. Calling again is safe.
 * @throws ValueError if the handler ran, now or earlier, but its result cannot be stored. It does not run again.
 * @throws UnknownOutcomeError if the handler ran, and three tries did not store its result. This process keeps
 * trying.
 * @throws RefusedError if NATS denies the write of the result. Its message says that the handler ran.
 * @throws the errors of the handler, `Registers.find`, `Registers.write` and `Registers.waitFor`. Calling again is safe.
 * @example
 * const receipt = await withIdempotencyKey(registers, `payments.${key}`, () => charge(card, amount, key));
 */
export async function withIdempotencyKey<Result extends NonNullable<unknown> | null>(
  registers: Registers,
  key: string,
  handler: () => Promise<Result>,
  options: CallOptions = {},
): Promise<Result> {
  assertFunction('The handler', handler);
  assertOptions(options);
  const { signal, timeoutMs = WAIT_MS } = options;
  if (typeof timeoutMs !== 'number' || !(timeoutMs >= 0)) refuse('The option timeoutMs', timeoutMs, 'a number from 0');
  const wait = { signal, timeoutMs, untilMs: performance.now() + timeoutMs };
  const kept = await tracked(registers, withIdempotencyKey, LEASE.leaseMs, () =>
    findOrRun(registers, key, handler, wait),
  );
  unwrittenOf.get(registers)?.delete(key);
  return resultIn(kept) as Result;
}

async function findOrRun(
  registers: Registers,
  key: string,
  handler: () => Promise<unknown>,
  wait: Wait,
): Promise<Found> {
  for (;;) {
    wait.signal?.throwIfAborted();
    const found = await registers.find(key).catch(noteIn);
    if (found !== undefined) return found;
    const unwritten = unwrittenOf.get(registers)?.get(key);
    if (unwritten !== undefined) return await keepOrRemember(registers, key, unwritten.result);
    const turn = await takeTurn(registers, key, wait);
    if (turn !== undefined) return await run(registers, key, handler, turn).finally(() => turn.lease.letGo());
  }
}

async function run(registers: Registers, key: string, handler: () => Promise<unknown>, turn: Turn): Promise<Found> {
  let result: unknown;
  try {
    ({ result } = unwrittenOf.get(registers)?.get(key) ?? { result: await handler() });
  } catch (error) {
    await turn.release();
    throw error;
  }
  return await keepOrRemember(registers, key, result, turn.lease);
}

async function keepOrRemember(registers: Registers, key: string, result: unknown, lease?: HeldLease): Promise<Found> {
  try {
    return await keep(registers, key, result, (write) => repeated(write, (tries) => tries < TRIES_MAX)).catch(noteIn);
  } catch (error) {
    const unwritten = unwrittenOf.get(registers) ?? new LRUCache({ max: UNWRITTEN_MAX });
    unwrittenOf.set(registers, unwritten.set(key, { result }));
    // Other processes do not know the result, and would run the handler again.
    if (lease !== undefined && mayPass(error)) lease.keepFor(keep(registers, key, result, unawaited(registers, lease)));
    throw afterEffect(error, `The handler for ${key} ran, but its result may not be stored yet.`);
  }
}

/**
 * Repeats a write for as long as a lease can last, and keeps no process alive between the tries. Registers in memory
 * have no other process to store it for, and the tries would keep this one alive.
 */
function unawaited(registers: Registers, lease: HeldLease): Persist {
  const isWanted = () => performance.now() < lease.untilMs && !isOutageLasting(registers);
  return (write) => repeated(write, isWanted, () => false);
}

/** Writes a result, or a note that says why it cannot be kept. */
async function keep(registers: Registers, key: string, result: unknown, persist: Persist): Promise<Found> {
  try {
    const bytesClass = classOfBytes(result);
    const value = await snapshotOfResult(registers, key, result);
    if (bytesClass === undefined) return await persist(() => registers.write(key, value));
    return await persist(() => registers.write(key, value, { opId: opIdWith(bytesClass) }));
  } catch (error) {
    const reason = whyNeverWritten(error);
    if (reason === undefined) throw error;
    // Bytes are written as they are under every codec.
    const bytes = new TextEncoder().encode(`${NOT_KEPT}${JSON.stringify(reason)}}`);
    const note = await persist(() => untyped(registers).write(key, bytes));
    return note.outcome === 'won' ? note : ((await registers.find(key)) ?? note);
  }
}

function resultIn({ name, value, bytes, winner }: Found): unknown {
  const bytesClass = classInOpId(winner);
  if (bytesClass !== undefined) return bytesAs(bytesClass, bytes);
  // The key is the name of another key's claim.
  if (isRecord(bytes)) throw foreignValue({ name, bytes }, 'the result of a handler');
  if (!isNotKept(bytes)) return value;
  const { reason } = JSON.parse(new TextDecoder().decode(bytes)) as { reason: string };
  const sentence = `The handler for ${name} ran, and is not run again. ${sentenceOfLoss(reason)}`;
  throw new ValueError(name, bytes, [{ message: reason }], sentence);
}

/** The beginning of the value of a key whose result could not be kept. */
const NOT_KEPT = '{"stele/recipes":"not kept","reason":';

function isNotKept(bytes: Uint8Array): boolean {
  return new TextDecoder().decode(bytes.subarray(0, NOT_KEPT.length)) === NOT_KEPT;
}

/** Returns the note that typed registers have rejected as a value. Throws every other error. */
function noteIn(error: unknown): Found {
  if (!ValueError.is(error) || !isNotKept(error.bytes)) throw error;
  return { name: error.register, value: undefined, bytes: error.bytes };
}
