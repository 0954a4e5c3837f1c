import type { Command } from 'commander';
import {
  addJobCommand,
  addKeyFlags,
  exitCodesWith,
  HOW_IT_RUNS,
  type KeyedJobFlags,
  runJob,
} from '../job/job-command.ts';
import { addServiceFlags } from '../options.ts';

const MORE = `
Of all calls with a key, one runs the command, and stores its exit code. The others stand by, and
exit with that code, as later calls do. A failure is stored too, so take a new key to try again. All
calls with a key must give the same command.

The next call runs the command again if the runner dies or loses its lease, or if the command cannot
be started, is ended by a signal, or fails after stele has passed on a signal to stop. STELE_TOKEN
has the number of the attempt. The lease is 30 seconds by default, and is renewed for up to 24 days.
--keep must be longer than the command takes.

${HOW_IT_RUNS}

Examples:
  stele once "report-$(date -u +%F)" -- ./send-report     # from cron, on several machines

${exitCodesWith(`  123  the lease ended, the command was killed, and stele has given up
  124  another was running the command until the end of --wait`)}`;

export function addOnceCommand(program: Command): void {
  const command = addJobCommand(program, 'once', 'key', 'what is to be done once: any text, such as a job and its day')
    .description('Run a command once for a key, on one of several machines')
    .addHelpText('after', MORE)
    .action(once);
  addKeyFlags(command, 'jobs');
  addServiceFlags(command);
}

function once(key: string, command: string[], flags: KeyedJobFlags): Promise<void> {
  return runJob(command, flags, async (registers, job) => {
    const { runOnceFor } = await import('../job/once.ts');
    return await runOnceFor(key, registers, job, flags);
  });
}
