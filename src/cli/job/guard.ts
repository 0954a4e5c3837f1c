import { spawn } from 'node:child_process';
import { type Ending, type Order, type Report, STOP_SIGNALS, signalGroup } from './messages.ts';

/*
 * The program that stands between stele and a command. Nothing runs in a process after SIGKILL, but its channels close.
 * So this process starts the command, and kills the command's process group when its channel to stele closes.
 */

let pid: number | undefined;

function report(message: Report, then: () => void = () => undefined): void {
  process.send?.(message, then);
}

function end(ending: Ending): void {
  // What the command has left behind must not outlast the lease.
  signalGroup(pid, 'SIGKILL');
  report(ending, () => process.exit());
}

function start([program = '', ...args]: readonly string[]): void {
  const onError = ({ code }: NodeJS.ErrnoException) => end({ type: 'unstarted', errorCode: String(code) });
  try {
    // It leads its group, so a command that makes a group for itself, as `timeout` does, stays in it.
    const child = spawn(program, args, { stdio: 'inherit', detached: true }).on('error', onError);
    child.on('exit', (exitCode, signal) =>
      end(exitCode === null ? { type: 'signaled', signal: signal ?? 'SIGKILL' } : { type: 'exited', exitCode }),
    );
    pid = child.pid;
    if (pid !== undefined) report({ type: 'started', pid });
  } catch (error) {
    onError(error as NodeJS.ErrnoException);
  }
}

// Whoever kills all processes called `node` or `stele` must spare this one.
process.title = 'command-guard';
// A service manager sends these to every process of a service.
for (const signal of STOP_SIGNALS) process.on(signal, () => undefined);
process.on('disconnect', () => signalGroup(pid, 'SIGKILL'));
process.on('message', (order: Order) => ('command' in order ? start(order.command) : signalGroup(pid, order.signal)));
report({ type: 'ready' });
