import { readFileSync } from 'node:fs';

/** The unit of times in /proc, the same for Linux on every machine that Node runs on. */
const TICKS_PER_SECOND = 100;
const KIB_BYTES = 1_024;

/** Sums up the processor time of these processes, in seconds. A process that has ended counts as 0. */
export function cpuSeconds(pids: readonly number[]): number {
  return pids.reduce((sum, pid) => sum + ticksOf(pid), 0) / TICKS_PER_SECOND;
}

/** Reads the peak memory of a process, in bytes; 0 where the system does not say. */
export function peakMemoryBytes(pid: number): number {
  const [, kib] = /^VmHWM:\s+(\d+) kB$/m.exec(textOf(`/proc/${pid}/status`)) ?? [];
  return Number(kib ?? 0) * KIB_BYTES;
}

function ticksOf(pid: number): number {
  // The name in parentheses may hold any character. User and system time are the 12th and 13th field after it.
  const fields = textOf(`/proc/${pid}/stat`).split(') ').at(-1)?.split(' ') ?? [];
  return Number(fields[11] ?? 0) + Number(fields[12] ?? 0);
}

function textOf(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return '';
  }
}
