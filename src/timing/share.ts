/** Returns the pause after some work that limits it to a share of the time. */
export function pauseAfter(workMs: number, percent: number): number {
  return (workMs * (100 - percent)) / percent;
}
