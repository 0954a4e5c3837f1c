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
It waits for the lock, runs the command once, and releases the lock. STELE_TOKEN has the fencing
token, which only rises. The lease is 15 seconds by default.

${HOW_IT_RUNS}

Examples:
  stele lock migrations -- npm run migrate
  stele lock backup --wait 0 -- ./backup.sh     # exits with 124 if another has the lock

${exitCodesWith(`  123  the lock was lost, and the command was killed
  124  another had the lock until the end of --wait`)}`;

export function addLockCommand(program: Command): void {
  const command = addJobCommand(program, 'lock', 'name', 'the name of the lock: any text')
    .description('Run a command while it holds a lock')
    .addHelpText('after', MORE)
    .action(lock);
  addKeyFlags(command, 'locks');
  addServiceFlags(command);
}

function lock(key: string, command: string[], flags: KeyedJobFlags): Promise<void> {
  const { scope, keep, wait: waitMs, lease: leaseMs } = flags;
  return runJob(command, flags, async (registers, job) => {
    const { withLock } = await import('../../recipes/lock/with-lock.ts');
    const options = { scope, key, keep, waitMs, leaseMs, signal: job.signal };
    return await withLock(registers, options, ({ token, signal }) => job.run(token, signal));
  });
}
