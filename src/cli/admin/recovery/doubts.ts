/** The operator's part in a recovery. A doubt is a reason why acknowledged writes may be lost, in sentences. */
export interface Oversight<Found = never> {
  /**
   * Receives the doubts, if any, while nothing is created yet. It throws to stop the recovery.
   * @param found what the old stores show of their own completeness.
   */
  readonly confirm?: (doubts: readonly string[], found?: Found) => void;
  /** Receives a line for each conflict, and for each doubt that did not stop the recovery. */
  readonly warn?: (line: string) => void;
}

/**
 * Lets the operator stop a recovery that may lose registers.
 * @throws whatever `confirm` throws.
 */
export function raiseDoubts<Found>(
  { confirm, warn }: Oversight<Found>,
  doubts: readonly string[],
  found?: Found,
): void {
  confirm?.(doubts, found);
  for (const doubt of doubts) warn?.(`warning: ${doubt}`);
}
