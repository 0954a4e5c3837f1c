/**
 * Stops and continues a process in turn, as a limit on its CPU or a blocked event loop would.
 * @returns a function that lets it run for good.
 */
export function pauseAgainAndAgain(pid: number, pauseMs: number, runMs: number): () => void {
  let timer: NodeJS.Timeout | undefined;
  const signal = (name: 'SIGSTOP' | 'SIGCONT') => {
    try {
      return process.kill(pid, name);
    } catch {
      // It has ended, and its pid may soon be another's.
      return false;
    }
  };
  const pause = () => {
    if (signal('SIGSTOP')) timer = setTimeout(run, pauseMs);
  };
  const run = () => {
    if (signal('SIGCONT')) timer = setTimeout(pause, runMs);
  };
  pause();
  return () => {
    clearTimeout(timer);
    signal('SIGCONT');
  };
}
