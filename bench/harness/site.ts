import { mkdtemp, rm, statfs } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Undo } from '../../test/support/undo.ts';
import { type Hosts, THIS_MACHINE } from './hosts.ts';

const TMPFS_MAGIC = 0x01021994;

/** The hosts, files and processes of a run, which end with it. */
export interface Site extends Hosts {
  /** The directory of all files of the measured systems. */
  readonly directory: string;
  /** Aborted on Ctrl-C. */
  readonly signal: AbortSignal;
  readonly undo: Undo;
  readonly tell: (line: string) => void;
}

/**
 * Runs `body` with a new directory, then ends all its processes and deletes its files, also after a failure or Ctrl-C.
 * @param parent where to make the directory; the system's place for temporary files unless given.
 * @returns the exit code.
 */
export async function onSite(parent: string | undefined, body: (site: Site) => Promise<void>): Promise<number> {
  const interrupted = new AbortController();
  const undo = new Undo();
  const tell = (line: string) => console.log(line);
  for (const signal of ['SIGINT', 'SIGTERM'] as const) {
    // It stays: without it, a second signal would end this process at once and leave what it started.
    process.on(signal, () => {
      if (!interrupted.signal.aborted) tell(`${signal}: ending what was started…`);
      interrupted.abort();
    });
  }
  try {
    const directory = await mkdtemp(join(parent ?? tmpdir(), 'stele-bench-'));
    undo.add(() => rm(directory, { recursive: true, force: true }));
    if ((await statfs(directory)).type === TMPFS_MAGIC) {
      tell(
        `${directory} is in memory: nothing there is ever durable, and no figure says anything. Give --work a disk.`,
      );
    }
    await body({ ...THIS_MACHINE, directory, signal: interrupted.signal, undo, tell });
    return 0;
  } catch (error) {
    if (interrupted.signal.aborted) return 130;
    console.error(error instanceof Error ? error.message : error);
    return 1;
  } finally {
    await undo.all();
  }
}

/** Runs some work in a new directory, and then ends its processes and deletes its files. */
export async function inNewSite<T>(site: Site, work: (site: Site) => Promise<T>): Promise<T> {
  const undo = new Undo();
  // The site of the whole run ends what this work leaves, however the run ends.
  site.undo.add(() => undo.all());
  try {
    const directory = await mkdtemp(join(site.directory, 'part-'));
    undo.add(() => rm(directory, { recursive: true, force: true }));
    return await work({ ...site, directory, undo });
  } finally {
    await undo.all();
  }
}

/** Asks until there is an answer. A failure counts as no answer. */
export async function until<T>(
  what: string,
  signal: AbortSignal,
  ask: () => Promise<T | undefined>,
  timeoutMs = 60_000,
): Promise<T> {
  const deadlineMs = Date.now() + timeoutMs;
  let last: unknown;
  while (Date.now() < deadlineMs) {
    signal.throwIfAborted();
    const answer = await ask().catch((error: unknown) => {
      last = error;
      return undefined;
    });
    if (answer !== undefined) return answer;
    await new Promise((resolve) => setTimeout(resolve, 100));
  }
  throw new Error(`${what}: not within ${timeoutMs / 1_000} s. ${last instanceof Error ? last.message : ''}`);
}
