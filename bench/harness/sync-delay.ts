import type { Hosts } from './hosts.ts';

const SYNCS = 'fsync,fdatasync';
/**
 * In spite of its filter, strace stops a new thread at every call until that thread makes a traced one. Each thread of
 * glibc or Go makes one of these when it starts.
 */
const THREAD_STARTS = 'set_robust_list,sigaltstack';

/** Returns a site whose servers start under strace, which adds a delay to each of their syncs. */
export function withSyncDelay<Own extends Hosts>(site: Own, delayMs: number): Own {
  if (delayMs === 0) return site;
  const calls = ['-e', `trace=${SYNCS},${THREAD_STARTS}`, '-e', `inject=${SYNCS}:delay_exit=${delayMs * 1_000}`];
  // With -D, the process that is started becomes the server, so it can be measured and killed by its id.
  const strace = ['strace', '-D', '-f', '--seccomp-bpf', '-o', '/dev/null', ...calls];
  return { ...site, hosts: site.hosts.map((host) => ({ ...host, enter: [...host.enter, ...strace] })) };
}
