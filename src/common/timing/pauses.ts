/** Returns the pause after some work that limits it to a share of the time. */
export function pauseAfter(workMs: number, percent: number): number {
  return (workMs * (100 - percent)) / percent;
}

/** Exponential backoff: returns a pause that has doubled with each earlier failure, up to a limit. */
export function backoffMs(failures: number, firstMs: number, longestMs: number): number {
  return Math.min(longestMs, firstMs * 2 ** failures);
}
