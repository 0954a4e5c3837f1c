import { type Registers, ValueError } from '../index.ts';
import { assertFunction } from './arguments.ts';
import { type Found, findIn, snapshotOf, untyped } from './doubles.ts';
import { sentenceOfLoss, whyNeverWritten, withPlainZeros } from './results.ts';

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
  const kept =
    (await findIn(registers, key).catch(noteIn)) ?? (await keep(registers, key, await handler()).catch(noteIn));
  return resultIn(kept) as Result;
}

/** Writes a result, or a note that says why it cannot be kept. */
async function keep(registers: Registers, key: string, result: unknown): Promise<Found> {
  try {
    const kind = kindOfBytes(result);
    if (kind !== undefined) return await registers.write(key, result, { opId: `${MARK}${kind}/${randomHex()}` });
    return await registers.write(key, await snapshotOf(registers, key, withPlainZeros(result)));
  } catch (error) {
    const reason = whyNeverWritten(error);
    if (reason === undefined) throw error;
    // Bytes are written as they are under every codec.
    const note = await untyped(registers).write(key, new TextEncoder().encode(`${NOTE}${JSON.stringify(reason)}}`));
    return note.outcome === 'won' ? note : ((await findIn(registers, key)) ?? note);
  }
}

function resultIn({ name, value, bytes, winner = '' }: Found): unknown {
  if (bytes === undefined) return value;
  const restore = winner.startsWith(MARK) ? BYTES.get(winner.split('/')[2] ?? '') : undefined;
  if (restore !== undefined) return restore(bytes);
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

/**
 * The beginning of the operation id of a result that is bytes; its class follows. A read would decode bytes that happen
 * to be JSON. The mark is not in the value, so that every other reader of the key gets the bytes as they are.
 */
const MARK = 'stele/recipes/';

/** Restores bytes to their class. */
const BYTES = new Map<string, (bytes: Uint8Array) => unknown>([
  ['Uint8Array', (bytes) => bytes],
  ['ArrayBuffer', (bytes) => new Uint8Array(bytes).buffer],
  ['Buffer', (bytes) => (typeof Buffer === 'function' ? Buffer.from(bytes) : bytes)],
]);

function kindOfBytes(result: unknown): string | undefined {
  const kind = Object.getPrototypeOf(result ?? {})?.constructor?.name;
  return BYTES.has(kind) ? kind : undefined;
}

function randomHex(): string {
  return Array.from(crypto.getRandomValues(new Uint32Array(4)), (bits) => bits.toString(16).padStart(8, '0')).join('');
}
