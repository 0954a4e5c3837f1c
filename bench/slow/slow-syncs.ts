import { readFile } from 'node:fs/promises';
import { type Server, startServer } from '../harness/servers.ts';
import { type Site, until } from '../harness/site.ts';

const SYNCS = 'fsync,fdatasync';

/** Returns the arguments that make strace delay every sync of a process. */
export function delayOfSyncs(delayMs: number): string[] {
  return ['-f', '-o', '/dev/null', '-e', `trace=${SYNCS}`, '-e', `inject=${SYNCS}:delay_exit=${delayMs * 1_000}`];
}

/** Delays every sync of a running server, until the site ends. */
export async function slowSyncs(site: Site, { name, pid }: Server, delayMs: number): Promise<void> {
  const tracer = startServer(site, `strace of ${name}`, 'strace', ['-p', String(pid), ...delayOfSyncs(delayMs)]);
  const isAttached = async () =>
    (await readFile(`/proc/${pid}/status`, 'utf8')).includes(`TracerPid:\t${tracer.pid}\n`);
  await until(tracer.name, site.signal, async () => (await isAttached()) || tracer.ended());
  const ended = tracer.ended();
  if (ended !== undefined) throw new Error(`A slow disk needs strace, and the right to attach it. ${ended}`);
}
