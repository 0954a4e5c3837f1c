import { LRUCache } from 'lru-cache';
import { type Decided, type Registers, ValueError, type WriteOutcome } from '../index.ts';
import { assertFunction } from './arguments.ts';
import { bytesAs, classInOpId, classOfBytes, opIdWith } from './bytes.ts';
import { untyped } from './doubles.ts';
import { afterEffect, repeated } from './outages.ts';
import { sentenceOfLoss, snapshotOfResult, whyNeverWritten } from './results.ts';

/** The tries to write a result. They are few, because calling again is safe. */
const TRIES_MAX = 3;
const UNWRITTEN_MAX = 1_000;

/** The register of a key. A note that typed registers have rejected has no `winner`. */
type Found = Pick<Decided, 'name' | 'value' | 'bytes'> & { readonly winner?: string };

/** The results that could not be written, by their keys. The next call writes its result, and runs no handler. */
const unwrittenOf = new WeakMap<Registers, LRUCache<string, { readonly result: unknown }>>();

/**
 * Runs a handler under an idempotency key. Every call with the key returns the first result that was written, even if
 * it ran the handler itself.
 *
 * The handler can run more than once: two calls may start before either has a result, or a process may die before it
 * writes its result. So pass the key to the systems that the handler changes. If the handler throws, the next call runs
 * it again. Use a new key for each request: a second request with the same key gets the result of the first.
 * @param handler Its result is JSON or bytes, at most 65,536 bytes; null if there is none. Every call gets the
 * stored form, in which a `Date` is text.
 * @throws ValueError if the handler ran, now or earlier, but its result cannot be stored. It does not run again.
 * @throws UnknownOutcomeError if the handler ran, and three tries did not store its result. The next call with these
 * registers stores it.
 * @throws RefusedError if NATS denies the write of the result. Its message says that the handler ran.
 * @throws the errors of the handler, `Registers.find` and `Registers.write`. Calling again is safe.
 * @example
 * const receipt = await withIdempotencyKey(registers, `payments.${key}`, () => charge(card, amount, key));
 */
export async function withIdempotencyKey<Result extends NonNullable<unknown> | null>(
  registers: Registers,
  key: string,
  handler: () => Promise<Result>,
): Promise<Result> {
  assertFunction('The handler', handler);
  const kept = (await registers.find(key).catch(noteIn)) ?? (await runAndKeep(registers, key, handler));
  unwrittenOf.get(registers)?.delete(key);
  return resultIn(kept) as Result;
}

async function runAndKeep(registers: Registers, key: string, handler: () => Promise<unknown>): Promise<Found> {
  const { result } = unwrittenOf.get(registers)?.get(key) ?? { result: await handler() };
  try {
    return await keep(registers, key, result).catch(noteIn);
  } catch (error) {
    const unwritten = unwrittenOf.get(registers) ?? new LRUCache({ max: UNWRITTEN_MAX });
    unwrittenOf.set(registers, unwritten.set(key, { result }));
    throw afterEffect(error, `The handler for ${key} ran, but its result may not be stored yet.`);
  }
}

/** Writes a result, or a note that says why it cannot be kept. */
async function keep(registers: Registers, key: string, result: unknown): Promise<Found> {
  const persist = (write: () => Promise<WriteOutcome>) => repeated(write, (tries) => tries < TRIES_MAX);
  try {
    const bytesClass = classOfBytes(result);
    const value = await snapshotOfResult(registers, key, result);
    if (bytesClass === undefined) return await persist(() => registers.write(key, value));
    return await persist(() => registers.write(key, value, { opId: opIdWith(bytesClass) }));
  } catch (error) {
    const reason = whyNeverWritten(error);
    if (reason === undefined) throw error;
    // Bytes are written as they are under every codec.
    const bytes = new TextEncoder().encode(`${NOTE}${JSON.stringify(reason)}}`);
    const note = await persist(() => untyped(registers).write(key, bytes));
    return note.outcome === 'won' ? note : ((await registers.find(key)) ?? note);
  }
}

function resultIn({ name, value, bytes, winner }: Found): unknown {
  const bytesClass = classInOpId(winner);
  if (bytesClass !== undefined) return bytesAs(bytesClass, bytes);
  if (!isNote(bytes)) return value;
  const { reason } = JSON.parse(new TextDecoder().decode(bytes)) as { reason: string };
  const sentence = `The handler for ${name} ran, and is not run again. ${sentenceOfLoss(reason)}`;
  throw new ValueError(name, bytes, [{ message: reason }], sentence);
}

/** The beginning of the value of a key whose result could not be kept. */
const NOTE = '{"stele/recipes":"not kept","reason":';

function isNote(bytes: Uint8Array): boolean {
  return new TextDecoder().decode(bytes.subarray(0, NOTE.length)) === NOTE;
}

/** Returns the note that typed registers have rejected as a value. Throws every other error. */
function noteIn(error: unknown): Found {
  if (!ValueError.is(error) || !isNote(error.bytes)) throw error;
  return { name: error.register, value: undefined, bytes: error.bytes };
}
