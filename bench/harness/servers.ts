import { startChild } from '../../test/faults/torture/children.ts';
import { type Host, hostOf } from './hosts.ts';
import type { Site } from './site.ts';

/** The names of NATS servers begin with it. */
export const NATS_SERVER = 'nats-server';
const TAIL_CHARACTERS = 4_000;

/** A server process that lasts as long as the run. */
export interface Server {
  readonly name: string;
  readonly pid: number;
  /** Says how it ended, with its last output; undefined while it runs. */
  readonly ended: () => string | undefined;
  readonly kill: () => Promise<void>;
}

/**
 * Starts a process in its own group, so that Ctrl-C reaches this program only, which then ends the others.
 * @param host where to start it; the first host of the site unless given.
 */
export function startServer(
  site: Site,
  name: string,
  command: string,
  args: readonly string[],
  host: Host = hostOf(site, 0),
): Server {
  const [program = command, ...rest] = [...host.enter, command, ...args];
  const child = startChild(program, rest, { stdio: ['ignore', 'pipe', 'pipe'], detached: true, cwd: site.directory });
  let said = '';
  let ended: string | undefined;
  for (const stream of [child.process.stdout, child.process.stderr]) {
    stream?.setEncoding('utf8').on('data', (text: string) => {
      said = (said + text).slice(-TAIL_CHARACTERS);
    });
  }
  child.process.once('error', (error) => {
    said += error.message;
  });
  void child.exit.then((exit) => {
    ended = `${name} ended (${exit}) and said:\n${said}`;
  });
  const kill = async () => {
    child.process.kill('SIGKILL');
    await child.exit;
  };
  // Its files are deleted too, so it need not shut down cleanly.
  site.undo.add(kill);
  return { name, pid: child.pid, ended: () => ended, kill };
}

/** Says which of these servers ended first; undefined while all run. */
export function endedOf(servers: readonly Server[]): string | undefined {
  return servers.map(({ ended }) => ended()).find((words) => words !== undefined);
}
