import { setTimeout as sleep } from 'node:timers/promises';
import type { SystemId } from '../../harness/gather.ts';
import { freshPrefix } from '../../harness/prepare.ts';
import { throughLibrary } from '../../service/contenders.ts';
import { connectWriter, VALUE } from '../../service/load/libraries.ts';
import { leaderOf, type Run, startAll } from './run.ts';

/** The default of stele's library. */
export const TIMEOUT_MS = 5_000;
const CALM_SECONDS = 3;

/**
 * Starts a system, and a client of the servers that do not lead the writes. It writes new keys, and reads absent ones.
 * @returns the leader, the sorted times of writes without a fault, and a function that begins calls for some seconds.
 */
export async function callsBesideLeader(run: Run, system: SystemId, perSecond: number) {
  const { signal, undo } = run.site;
  const [contender] = await startAll(run, [system]);
  const { place, server } = await leaderOf(run, contender);
  const { load } = throughLibrary(contender, run, 1);
  const store = await connectWriter({ ...load, servers: load.servers.filter((_, other) => other !== place) });
  undo.add(() => store.close());
  const begin = async (seconds: number) => {
    const [writes, reads]: [Promise<number>[], Promise<number>[]] = [[], []];
    const startMs = performance.now();
    for (let count = 1; count <= seconds * perSecond; count += 1) {
      writes.push(timed(store.create(`written.${freshPrefix()}`, VALUE)));
      reads.push(timed(store.read(`absent.${freshPrefix()}`)));
      await sleep(Math.max(0, startMs + (1_000 * count) / perSecond - performance.now()), undefined, { signal });
    }
    return { write: sortedTimes(writes), read: sortedTimes(reads) };
  };
  const { write, read } = await begin(CALM_SECONDS);
  const calm = await write;
  if ([...calm, ...(await read)].includes(TIMEOUT_MS))
    throw new Error(`A call to ${contender.label} failed before the fault.`);
  return { place, pid: server.pid, calm, begin };
}

async function sortedTimes(calls: readonly Promise<number>[]): Promise<number[]> {
  return (await Promise.all(calls)).sort((a, b) => a - b);
}

/** Returns the time that a call takes; `TIMEOUT_MS` if it fails or takes longer. */
function timed(call: Promise<unknown>): Promise<number> {
  const startMs = performance.now();
  const ended = call.then(
    () => Math.min(TIMEOUT_MS, performance.now() - startMs),
    () => TIMEOUT_MS,
  );
  return Promise.race([ended, sleep(TIMEOUT_MS, TIMEOUT_MS)]);
}
