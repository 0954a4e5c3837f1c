import { spawn } from 'node:child_process';
import { once } from 'node:events';
import type { Command } from 'commander';
import { after } from '../../common/timing/timers.ts';
import type { DevOptions } from '../dev/run.ts';
import { action, EXIT } from '../failure.ts';
import { listenForShutdown } from '../interruption.ts';
import { DEFAULT_NATS_PORT, DEFAULT_NODES, wholeNumber } from '../options.ts';

const NODES_MAX = 9;

const MORE = `
A NATS server listens on the loopback interface. Each member is a process with its own store, and is
restarted if it dies. If nats-server is missing, it is installed with apt-get if possible; otherwise
the error explains how to get it. At a terminal, you are asked before sudo is used. The server has
JetStream, and each member serves its metrics on a free port, which is shown. Ctrl-C stops everything.
The next \`stele dev\` still has all registers.

Examples:
  stele dev
  stele dev --nodes 5 --port 4333 --data five

Exit codes:
  0    stopped on request
  1    something could not be started, such as a missing nats-server; or the output was closed
  2    bad usage or input: a port in use, a directory that is not writable or has a cluster of
       another size
  3    the NATS server that was started does not answer
  4    too few members can use their stores for a quorum
  5    SQLite's driver or the package that locks files is missing or does not load: the message
       explains how to get it
  129  a second SIGHUP killed everything at once; 130: a second SIGINT; 143: a second SIGTERM`;

export function addDevCommand(program: Command): void {
  program
    .command('dev')
    .description('Run a whole cluster on this machine, for development')
    .option(
      '--nodes <n>',
      `the number of members (default: ${DEFAULT_NODES}, or as many as the directory has)`,
      wholeNumber(1, NODES_MAX),
    )
    .option('--port <port>', 'the port of the NATS server', wholeNumber(1, 65_535), DEFAULT_NATS_PORT)
    .option('--data <directory>', "the directory for the members' stores", '.stele')
    .addHelpText('after', MORE)
    .action(
      action(EXIT.otherwise, async (options: DevOptions) => {
        const { runDev } = await import('../dev/run.ts');
        return await runDev(options);
      }),
    );
}

const STOP_TIMEOUT_MS = 3_000;

/**
 * Adds `stele keep -- PROGRAM ARGS…`, which runs the NATS server of `stele dev`: the server ends when `stele dev`
 * does, even if that is killed.
 */
export function addKeepCommand(program: Command): void {
  program
    .command('keep', { hidden: true })
    .argument('<program>')
    .argument('[args...]')
    .action(action(EXIT.otherwise, keep));
}

async function keep(program: string, args: readonly string[]): Promise<number> {
  const { signal } = listenForShutdown();
  if (signal.aborted) return EXIT.ok;
  const child = spawn(program, args, { stdio: ['ignore', 'inherit', 'inherit'] });
  signal.addEventListener('abort', () => {
    child.kill();
    const kill = () => child.kill('SIGKILL');
    after(STOP_TIMEOUT_MS, kill, () => undefined);
  });
  const [code] = await once(child, 'exit');
  return code ?? EXIT.otherwise;
}
