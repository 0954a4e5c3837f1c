import type { Command } from 'commander';
import type { OwnTerm } from '../../recipes/lead/lead.ts';
import { exitCodeOfEnding } from '../job/job.ts';
import { addJobCommand, exitCodesWith, HOW_IT_RUNS, type JobFlags, runJob } from '../job/job-command.ts';
import { addServiceFlags } from '../options.ts';

const MORE = `
It campaigns in an election, as the recipe lead does, and runs the command while it leads. If it loses
its term, it kills the command, campaigns again, and starts it again when it wins. If the command
ends by itself, it resigns, and the next candidate runs its own. So for a job that should run once,
use \`stele once\`. STELE_TOKEN has the epoch. The lease is 15 seconds by default.

${HOW_IT_RUNS}

Examples:
  stele lead scheduler -- node scheduler.js     # on each of several machines

${exitCodesWith('  123  the term was lost, the command was killed, and stele cannot campaign again')}`;

export function addLeadCommand(program: Command): void {
  const command = addJobCommand(program, 'lead', 'office', 'the name of the election, such as orders.scheduler')
    .description('Run a command on one machine at a time, with failover')
    .addHelpText('after', MORE)
    .action(campaign);
  addServiceFlags(command);
}

function campaign(office: string, command: string[], flags: JobFlags): Promise<void> {
  return runJob(command, flags, async (registers, job) => {
    const { lead } = await import('../../recipes/lead/lead.ts');
    const work = async ({ epoch, signal }: OwnTerm) => {
      const exitCode = await job.run(epoch, signal);
      // Even if the term is lost at this moment, the command must not run again.
      job.leave();
      return exitCode;
    };
    return await lead(registers, office, work, { signal: job.signal, leaseMs: flags.lease }).catch((error: unknown) => {
      if (job.ending === undefined) throw error;
      return exitCodeOfEnding(job.ending);
    });
  });
}
