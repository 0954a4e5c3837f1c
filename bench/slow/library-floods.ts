import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import type { SystemId } from '../harness/gather.ts';
import { withSyncDelay } from '../harness/sync-delay.ts';
import { type Run, startAll } from '../release/parts/run.ts';
import { throughLibrary } from '../service/contenders.ts';
import type { FloodPlan } from './library-flood-client.ts';
import type { LibraryFlood, Sample } from './rows.ts';

const CLIENT = fileURLToPath(new URL('./library-flood-client.ts', import.meta.url));

/** Floods a new cluster through its library, with the default settings. etcd is left out: its library has no default timeout. */
export async function measureLibraryFlood(run: Run, system: SystemId, row: LibraryFlood): Promise<Sample[]> {
  if (system === 'etcd' || (row.isWithoutJetStream && system.startsWith('jetstream'))) return [];
  const [contender] = await startAll({ ...run, site: withSyncDelay(run.site, row.syncMs) }, [system]);
  const { load } = throughLibrary(contender, run, 1);
  const { rounds, seconds } = run.extent;
  const plan: FloodPlan = { ...row, load, rounds, warmMs: 1_000 * run.warmSeconds, roundMs: 1_000 * seconds };
  const args = ['--import', import.meta.resolve('tsx'), CLIENT, JSON.stringify(plan)];
  const { stdout } = await promisify(execFile)(process.execPath, args, { signal: run.site.signal });
  return (JSON.parse(stdout) as Sample['figures'][]).map((figures) => ({ system, figures }));
}
