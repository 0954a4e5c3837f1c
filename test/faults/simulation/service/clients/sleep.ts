/** Waits on the global timer, which is virtual in a simulation. Those of `node:timers/promises` are always real. */
export function sleep(durationMs: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, durationMs));
}

/** Waits until a condition holds or the time is up. Returns whether it holds. */
export async function until(holds: () => boolean, withinMs: number): Promise<boolean> {
  const endMs = performance.now() + withinMs;
  while (!holds() && performance.now() < endMs) await sleep(100);
  return holds();
}
