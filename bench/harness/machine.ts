import { execFile } from 'node:child_process';
import { cpus, release, totalmem } from 'node:os';
import { promisify } from 'node:util';

const run = promisify(execFile);
const GIB_BYTES = 1_073_741_824;

/** Describes this machine. */
export function machineWords(): string {
  const [first] = cpus();
  const memory = Math.round(totalmem() / GIB_BYTES);
  const [kernel] = release().split('-');
  return `${cpus().length} logical CPUs (${first?.model.trim() ?? 'unknown model'}), ${memory} GiB, ${process.platform} ${kernel}, Node ${process.versions.node}`;
}

/** Asks a program for its version; undefined when it cannot be run. */
export async function versionOf(binary: string, ...args: string[]): Promise<string | undefined> {
  try {
    const { stdout, stderr } = await run(binary, [...args, '--version']);
    return /\d+\.\d+\.\d+/.exec(stdout + stderr)?.[0];
  } catch {
    return undefined;
  }
}

/** Whether a NATS server has the setting to sync every write: from 2.10 on. */
export function canSyncAlways(version: string): boolean {
  const [major = 0, minor = 0] = version.split('.').map(Number);
  return major > 2 || (major === 2 && minor >= 10);
}
