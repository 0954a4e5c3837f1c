import { BadInputError, RefusedError, type Registers } from '../index.ts';

/**
 * Finds the end of numbered registers that are written in order: an empty one that follows a decided one. It takes
 * about two reads for each doubling of the distance from `from`.
 * @param from all registers below it are known to be decided.
 */
export async function endOf(registers: Registers, nameOf: (number: number) => string, from: number): Promise<number> {
  const isDecided = async (number: number) => (await registers.read(nameOf(number))) !== undefined;
  let decided = from - 1;
  let empty = from;
  for (let step = 1; await isDecided(empty); step *= 2) {
    decided = empty;
    empty += step;
  }
  while (empty - decided > 1) {
    const middle = Math.floor((decided + empty) / 2);
    if (await isDecided(middle)) decided = middle;
    else empty = middle;
  }
  return empty;
}

/** Describes a result that was lost. */
export function sentenceOfLoss(reason: string): string {
  return `Its result could not be kept: ${reason}.`;
}

/** Returns why later callers would get a different result; undefined if they would not. */
export function whyNotTheSame(result: unknown): string | undefined {
  const isDate = Object.prototype.toString.call(result) === '[object Date]';
  return isDate ? 'it is a Date, which JSON gives back as text' : undefined;
}

/** Returns why a result can never be written; undefined if a retry may succeed, or its register is the cause. */
export function whyNeverWritten(error: unknown): string | undefined {
  if (RefusedError.is(error) && error.status === 413) return 'it is larger than a register can be';
  // Something was done, so the rest of the sentence would mislead.
  return BadInputError.is(error) ? error.message.replace(/[.,;:]? (?:so )?nothing was sent.*$/is, '') : undefined;
}
