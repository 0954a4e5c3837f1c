import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { promisify } from 'node:util';
import { Writers } from '../../../scripts/rolling-restart/writers.ts';
import type { createRegisters } from '../../../src/index.ts';
import { type Cluster, exitOf, startCluster } from '../../support/cluster.ts';

/** A folder with a compiled release, and what to call it. */
export interface Release {
  readonly name: string;
  readonly folder: string;
}

export interface RollingOptions {
  readonly from: Release;
  readonly to: Release;
  /** How many registers the clients of each release write a second. */
  readonly perSecond: number;
  /** Whether to go back once, and up again. */
  readonly isWithReturn: boolean;
  /** The longest time in which the clients of a release may win no write. Unlimited by default: tests are not timed. */
  readonly pauseMaxMs?: number;
  /** Receives a line for each member that was replaced. */
  readonly report: (line: string) => void;
  /** Called while both releases serve. */
  readonly atMixture?: (cluster: Cluster) => Promise<void>;
  /** Called at the end, while the cluster still runs. */
  readonly atEnd?: (cluster: Cluster) => Promise<void>;
}

/** The writes a second of one writer: it keeps its pace while a write takes up to 80 ms. */
const WRITER_RATE = 12.5;

/**
 * Replaces the members of a cluster one at a time by those of another release, while clients of both write and read.
 * @returns what went wrong, a sentence each.
 */
export async function rollUpgrade(options: RollingOptions): Promise<readonly string[]> {
  const { from, to, perSecond, isWithReturn, atMixture, atEnd } = options;
  const cluster = await startCluster({ main: mainOf(from) });
  const problems: string[] = [];
  try {
    await cluster.ready();
    const loads = await Promise.all([from, to].map((release) => startWriters(cluster, release, perSecond)));
    for (const [pass, release] of (isWithReturn ? [to, from, to] : [to]).entries()) {
      // The home comes last, as docs/UPGRADES.md advises, and first on the second way up.
      for (const member of pass === 2 ? cluster.members : cluster.members.toReversed()) {
        problems.push(...(await replace(cluster, member, release)));
        problems.push(...check(loads, `${member} was replaced by ${release.name}`, options));
        if (member !== cluster.members[1]) continue;
        await atMixture?.(cluster);
        problems.push(...(await Promise.all([from, to].map((by) => tryCommands(cluster, by)))).flat());
      }
    }
    for (const load of loads) problems.push(...(await load.stop()));
    await atEnd?.(cluster);
  } finally {
    await cluster.stop();
  }
  return problems;
}

/** Reports what became of the writes during a step. @returns what went wrong. */
function check(loads: readonly Writers[], step: string, { report, pauseMaxMs }: RollingOptions): string[] {
  const reports = loads.map((load) => load.report());
  const won = reports.reduce((sum, one) => sum + one.won, 0);
  const longestMs = Math.round(Math.max(...reports.map((one) => one.longestMs)));
  const pauseMs = Math.round(Math.max(...reports.map((one) => one.pauseMs)));
  report(`${step}: ${won} writes won, the longest took ${longestMs} ms, the longest pause ${pauseMs} ms`);
  const isPaused = won === 0 || (pauseMaxMs !== undefined && pauseMs >= pauseMaxMs);
  return isPaused ? [`No write won for ${pauseMs} ms while ${step}.`] : [];
}

/** Starts clients that use the library of a release. */
async function startWriters({ connection }: Cluster, { name, folder }: Release, perSecond: number): Promise<Writers> {
  const library: { createRegisters: typeof createRegisters } = await import(
    pathToFileURL(join(folder, 'dist/index.js')).href
  );
  return new Writers(library.createRegisters(connection), `by.${name}`, Math.ceil(perSecond / WRITER_RATE), perSecond);
}

async function replace(cluster: Cluster, member: string, release: Release): Promise<string[]> {
  const before = cluster.process(member);
  before.signal('SIGTERM');
  const code = await exitOf(before);
  cluster.start(member, undefined, undefined, mainOf(release));
  await cluster.ready();
  return code === 0 ? [] : [`${member} ended with ${code}: ${before.log()}`];
}

/** Writes, reads and asks for the status with the command line of a release. */
async function tryCommands({ url }: Cluster, by: Release): Promise<string[]> {
  const name = `cli.${by.name}.${Date.now()}`;
  const stele = async (...args: string[]) => {
    const { stdout } = await promisify(execFile)(process.execPath, [mainOf(by), ...args, '--nats', url]);
    return stdout.trim();
  };
  try {
    await stele('write', name, 'v');
    const value = await stele('read', name);
    await stele('status');
    return value === 'v' ? [] : [`${name} reads as ${value}.`];
  } catch (error) {
    return [`A command of ${by.name} failed: ${error}`];
  }
}

function mainOf({ folder }: Release): string {
  return join(folder, 'dist/cli/main.js');
}
