import { type CallOptions, type Registers, RetiredError } from '../index.ts';
import { ignoreRetired, isRetired } from './retired.ts';

/* Searches in numbered registers. Each takes about two reads for each doubling of the distance that it covers. */

/**
 * Finds the end of registers that are written in order: an empty one that follows a decided or retired one.
 * @param from all registers below it are known to be decided or retired.
 * @throws RetiredError if all numbers are retired.
 */
export async function endOf(
  registers: Registers,
  nameOf: (number: number) => string,
  from: number,
  options?: CallOptions,
): Promise<number> {
  const isTaken = async (number: number) =>
    (await registers.read(nameOf(number), options).then((value) => value !== undefined, ignoreRetired)) ?? true;
  return await firstWithout(isTaken, nameOf, from);
}

/**
 * Finds the mark below which `<name>.<number>` is retired; 0 if there is none.
 * @throws RetiredError if all numbers are retired.
 */
export async function markOf(registers: Registers, name: string, options?: CallOptions): Promise<number> {
  // A mark also covers the numbers with a leading zero. No cache has those, and no rule for one register covers them.
  const isCovered = (number: number) => isRetired(registers.read(`${name}.0${number}`, options));
  return await firstWithout(isCovered, (number) => `${name}.${number}`, 0);
}

/** Finds the first number from `from` on that lacks a property, which all numbers below it have. */
async function firstWithout(
  has: (number: number) => Promise<boolean>,
  nameOf: (number: number) => string,
  from: number,
): Promise<number> {
  let low = from - 1;
  let high = from;
  for (let step = 1; await has(high); step *= 2) {
    low = high;
    high += step;
    if (!Number.isSafeInteger(high)) throw new RetiredError(nameOf(from));
  }
  while (high - low > 1) {
    const middle = low + Math.floor((high - low) / 2);
    if (await has(middle)) low = middle;
    else high = middle;
  }
  return high;
}
