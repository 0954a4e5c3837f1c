/** Lists the seeds of a suite. `DOUBLES_SEEDS=500` runs that many instead, if they are more. */
export function seedsOf(usual: number): number[] {
  const length = Math.max(usual, Number(process.env.DOUBLES_SEEDS ?? 0));
  return Array.from({ length }, (_, index) => index + 1);
}

/** The timeout of a test that runs all seeds: the usual one, or none if `DOUBLES_SEEDS` is set. */
export const ALL_SEEDS_MS = process.env.DOUBLES_SEEDS === undefined ? 180_000 : 0;
