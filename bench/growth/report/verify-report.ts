import { verdict } from '../../harness/report/goals.ts';
import { figure, table, times } from '../../harness/report/markdown.ts';
import type { Verifying } from '../verifying.ts';

const TOOK_MAX_SECONDS = 60;

export function verifyingSection(part: Verifying): string[] {
  const { registers, offered, tookSeconds, backupSeconds, slowestMs, backupSlowestMs } = part;
  const head = ['command', 'took', '÷ backup', 'slowest write', `< ${TOOK_MAX_SECONDS} s`];
  const rows = [
    [
      '`stele members verify`',
      `${tookSeconds.toFixed(1)} s`,
      times(tookSeconds / backupSeconds),
      `${figure(slowestMs)} ms`,
      verdict(tookSeconds, tookSeconds < TOOK_MAX_SECONDS),
    ],
    ['`stele backup` of one member', `${backupSeconds.toFixed(1)} s`, '', `${figure(backupSlowestMs)} ms`, ''],
  ];
  const setting = `Three members with ${registers.toLocaleString('en')} registers, and ${figure(offered)} writes a second.`;
  return ['## Comparing the members', '', setting, '', table(head, rows), ''];
}
