import { readFileSync } from 'node:fs';
import { gatherStatus } from '../../src/cli/admin/cluster/gather.ts';
import type { Cluster } from '../../test/support/cluster.ts';
import { parseConsole, runShown, type Shown } from './shell.ts';

/** Stands for the process id in README. A shell refuses it, so pasting the line kills nothing. */
const SHOWN_PID = '<pid>';

/** A step of the recorded session, and the members after it. A step without a command starts the killed members again. */
export interface Step extends Shown {
  /** The members that serve. */
  readonly up: readonly string[];
  /** The member that takes the writes. */
  readonly leadership: string;
}

/** Reads the first session of README: the commands that the picture shows. */
export function readmeSession(): Shown[] {
  const readme = readFileSync(new URL('../../README.md', import.meta.url), 'utf8');
  const [, block = ''] = /^```console\n(.*?)^```/ms.exec(readme) ?? [];
  return parseConsole(block);
}

/** Runs the commands of README's first session against a new cluster, and records what they print and do. */
export async function recordSession(cluster: Cluster): Promise<Step[]> {
  const [home = ''] = cluster.members;
  const steps: Step[] = [];
  let alive = cluster.members;
  for (const { command } of readmeSession()) {
    if (command.includes(SHOWN_PID)) {
      await runShown(command.replace(SHOWN_PID, String(cluster.process(home).pid)), cluster.url);
      await cluster.process(home).exit;
      alive = alive.filter((id) => id !== home);
      steps.push({ command, output: '', ...(await settled(cluster, alive)) });
    } else {
      steps.push({ command, output: await runShown(command, cluster.url), ...(await settled(cluster, alive)) });
    }
  }
  for (const id of cluster.members) if (!alive.includes(id)) cluster.start(id);
  steps.push({ command: '', output: '', ...(await settled(cluster, cluster.members)) });
  return steps;
}

/** Waits until these members serve, and the first of them takes the writes, which a returning home does later. */
async function settled({ connection }: Cluster, alive: readonly string[]): Promise<Pick<Step, 'up' | 'leadership'>> {
  for (;;) {
    const serving = (await gatherStatus(connection, 500)).filter(({ state }) => state === 'serving');
    const [first, ...others] = serving.filter(({ takesWrites }) => takesWrites);
    if (first === undefined || others.length > 0 || first.member !== alive[0] || serving.length !== alive.length)
      continue;
    return { up: serving.map(({ member }) => member), leadership: first.member };
  }
}
