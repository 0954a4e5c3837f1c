import { fillForReads } from '../../harness/large-loads.ts';
import { withSyncDelay } from '../../harness/sync-delay.ts';
import { takeTurns } from '../../harness/turns.ts';
import { type Figures, SYSTEMS } from '../results.ts';
import { figuresOf, IN_FLIGHT, startTurns, throughService } from './requests.ts';
import { type Run, withBefore } from './run.ts';

export const SYNC_DELAY_MS = 2;
/** Reads beside writes. The values take 40 MB, which is more than a member keeps in memory. */
export const MIXED = { keys: 36_000, valueBytes: 1_100, readers: 128, writesPerSecond: 200 };

/** Measures writes, and reads beside writes, with syncs as long as those of a disk on a network. */
export async function measureSyncs(run: Run): Promise<Figures> {
  const site = withSyncDelay(run.site, SYNC_DELAY_MS);
  const turns = { ...(await startTurns({ ...run, site }, withBefore(run, SYSTEMS))), warmSeconds: run.warmSeconds };
  const writes = await takeTurns({ ...turns, operation: 'create', inFlight: IN_FLIGHT });
  const filled = await fillForReads(turns, Math.min(MIXED.keys, run.keys[0]), MIXED.valueBytes);
  const reads = await takeTurns({ ...filled, inFlight: [MIXED.readers], writesPerSecond: MIXED.writesPerSecond });
  const calls = await takeTurns({
    ...throughService(run, turns),
    operation: 'create',
    inFlight: [1_024],
    isWarm: true,
  });
  return { ...figuresOf('syncs', [...writes, ...reads]), ...figuresOf('syncs.service', calls) };
}
