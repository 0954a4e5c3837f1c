import { median } from '../../harness/median.ts';
import { verdict } from '../../harness/report/goals.ts';
import { figure, table, times } from '../../harness/report/markdown.ts';
import type { Laggard, Return } from '../epochs.ts';

const RETURN_MAX = 1.3;
const PAUSE_MAX_MS = 1_000;
const MB_BYTES = 1_000_000;

export function returnSection(builds: readonly Return[]): string[] {
  const rows = builds.map(({ build, registers, restartsMs, returnsMs }) => {
    const [restartMs, returnMs] = [median(restartsMs), median(returnsMs)];
    const ratio = returnMs / restartMs;
    const measured = [`${figure(restartMs)} ms`, `${figure(returnMs)} ms`, times(ratio)];
    return [build, registers.toLocaleString('en'), ...measured, verdict(ratio, ratio <= RETURN_MAX)];
  });
  const head = ['build', 'registers', 'serves after a kill', 'and a missed epoch', 'ratio', `≤ ${RETURN_MAX} ×`];
  return ['## A member returns after a change of members', '', table(head, rows), ''];
}

export function laggardSection(builds: readonly Laggard[]): string[] {
  const rows = builds.map(({ build, lackedBytes, offered, slowestMs }) => [
    build,
    `${figure(lackedBytes / MB_BYTES)} MB`,
    figure(offered),
    `${figure(slowestMs)} ms`,
    verdict(slowestMs, slowestMs <= PAUSE_MAX_MS),
  ]);
  const head = ['build', 'behind by', 'writes a second', 'slowest write', `≤ ${figure(PAUSE_MAX_MS)} ms`];
  return ['## A change of members while one of five is far behind', '', table(head, rows), ''];
}
