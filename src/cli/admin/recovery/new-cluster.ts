import { createHash } from 'node:crypto';

/** The length of the code for its sources in the name of a new cluster. */
const CODE_DIGITS = 12;

/**
 * Returns the name of a cluster that is created from the registers of another one. Members of clusters with different
 * names ignore each other.
 * @param sources identify the copies that it is created from, in any order.
 */
export function nameOfNewCluster(first: string, sources: readonly string[]): string {
  const all = [...new Set(sources)].sort().join();
  return `${first}-${createHash('sha256').update(all).digest('hex').slice(0, CODE_DIGITS)}`;
}
