import { simulateTools } from './run.ts';

/** Runs `npm run simulate -- --tools`, and prints the violations and the counts. Returns whether there was no violation. */
export async function runTools(seeds: Iterable<number>, isTraced: boolean): Promise<boolean> {
  const counts = new Map<string, number>();
  const failed: number[] = [];
  let runs = 0;
  for (const seed of seeds) {
    const { violations, seen, log } = await simulateTools(seed);
    runs += 1;
    if (isTraced && runs === 1) console.log(log.join('\n'));
    for (const what of seen) counts.set(what, (counts.get(what) ?? 0) + 1);
    for (const { property, detail } of violations) console.log(`seed ${seed}, ${seen[0]}: ${property}: ${detail}`);
    if (violations.length > 0) failed.push(seed);
  }
  console.log(`${runs} runs of the tools`);
  for (const [what, count] of [...counts].sort()) console.log(`  ${what.padEnd(60)} ${String(count).padStart(7)}`);
  const again = `To repeat one: npm run simulate -- --tools --seed ${failed[0]} --runs 1 --trace`;
  console.log(failed.length === 0 ? 'no violation' : `VIOLATIONS with seeds ${failed.join(', ')}\n${again}`);
  return failed.length === 0;
}
