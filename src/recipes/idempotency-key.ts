import { type Decided, type Registers, ValueError } from '../index.ts';
import { sentenceOfLoss, whyNeverWritten, whyNotTheSame } from './ends.ts';

/**
 * Runs a handler under an idempotency key. Every call with the key returns the first result that was written, even if
 * it ran the handler itself.
 *
 * The handler can run more than once: two calls may start before either has a result, or a process may die before it
 * writes its result. So pass the key to the systems that the handler changes. If the handler throws, the next call runs
 * it again. Use a new key for each request: a second request with the same key gets the result of the first.
 * @param handler Its result is JSON or bytes, at most 65,536 bytes; null if there is none.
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
  const known = await registers.find(key);
  if (known !== undefined) return resultIn(known);
  const result = await handler();
  const reason = whyNotTheSame(result);
  if (reason !== undefined) return resultIn(await registers.write(key, noteOf(reason)));
  return resultIn(
    await registers.write(key, result).catch((error: unknown) => {
      const why = whyNeverWritten(error);
      if (why === undefined) throw error;
      return registers.write(key, noteOf(why));
    }),
  );
}

/** How the value of a key begins whose result could not be kept. */
const NOTE = '{"stele/recipes":"not kept","reason":';

/** Bytes, which every codec writes as they are. */
const noteOf = (reason: string) => new TextEncoder().encode(`${NOTE}${JSON.stringify(reason)}}`);

function resultIn<Result>({ name, value, bytes }: Decided): Result {
  if (new TextDecoder().decode(bytes.subarray(0, NOTE.length)) !== NOTE) return value as Result;
  const { reason } = JSON.parse(new TextDecoder().decode(bytes)) as { reason: string };
  const sentence = `The handler for ${name} ran, and is not run again. ${sentenceOfLoss(reason)}`;
  throw new ValueError(name, bytes, [{ message: reason }], sentence);
}
