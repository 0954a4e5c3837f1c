/*
 * Finds the latest of versions that are written in order, without listing them.
 *
 * Versions have no holes, and rise one at a time. So if version n was found and version n + 1 was found empty, in either
 * order, n was the latest at some moment of the search. Writers cannot prolong it: it only looks below an empty version.
 */

/** A version of a chain. */
export interface Version {
  /** 0 stands for the time before the first write. */
  readonly number: number;
  /** Empty for version 0, and undefined if the version is retired. They are shared, so do not change them. */
  readonly bytes: Uint8Array | undefined;
}

/** Reads a version. Returns undefined if it is empty. */
export type Probe = (number: number) => Promise<Version | undefined>;

/** Most searches end within the first few. No chain ever reaches the last. */
const DISTANCES = [1, 2, 3, 4, ...Array.from({ length: 13 }, (_, power) => 16 ** (power + 1))];
/** The reads of a round that narrows the search. */
const PROBES_MAX = 32;

/**
 * Searches from a version that exists. The millionth takes five rounds of reads.
 * @returns undefined if all versions are retired.
 */
export async function searchFrom(start: Version, probe: Probe): Promise<Version | undefined> {
  let found = start;
  let empty = Number.POSITIVE_INFINITY;
  let numbers = DISTANCES.map((distance) => start.number + distance).filter(Number.isSafeInteger);
  while (numbers.length > 0) {
    const versions = await Promise.all(numbers.map(probe));
    const firstEmpty = versions.indexOf(undefined);
    found = (firstEmpty === -1 ? versions.at(-1) : versions[firstEmpty - 1]) ?? found;
    empty = numbers[firstEmpty] ?? empty;
    if (empty === Number.POSITIVE_INFINITY) break;
    numbers = spreadBetween(found.number, empty);
  }
  return empty === Number.POSITIVE_INFINITY ? undefined : found;
}

function spreadBetween(low: number, high: number): number[] {
  const length = Math.min(PROBES_MAX, high - low - 1);
  const step = (high - low) / (length + 1);
  return Array.from({ length }, (_, index) => low + Math.floor((index + 1) * step));
}
