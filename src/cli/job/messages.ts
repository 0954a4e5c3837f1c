/** What stele tells its guard. The command comes first, and only once. */
export type Order = { readonly command: readonly string[] } | { readonly signal: NodeJS.Signals };

/** How a command ended. `errorCode`, such as `ENOENT`, says why it could not be started. */
export type Ending =
  | { readonly type: 'exited'; readonly exitCode: number }
  | { readonly type: 'signaled'; readonly signal: NodeJS.Signals }
  | { readonly type: 'unstarted'; readonly errorCode: string };

/** What the guard tells stele. */
export type Report = { readonly type: 'ready' } | { readonly type: 'started'; readonly pid: number } | Ending;

/** The signals that ask a process to stop. */
export const STOP_SIGNALS = ['SIGHUP', 'SIGINT', 'SIGQUIT', 'SIGTERM'] as const;

/** Sends a signal to the process group of a command, if it has one. */
export function signalGroup(pid: number | undefined, signal: NodeJS.Signals): void {
  try {
    if (pid !== undefined) process.kill(-pid, signal);
  } catch {
    // The group is empty, or belongs to another user.
  }
}
