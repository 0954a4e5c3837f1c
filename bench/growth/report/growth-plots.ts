import { lineChart } from '../../harness/report/line-chart.ts';
import { operationPlot } from '../../harness/report/operation-plot.ts';
import type { Failover } from '../failover.ts';
import type { Part } from '../shapes.ts';
import { steadyLoadPlot } from './change-report.ts';
import type { GrowthReport } from './growth-report.ts';

const BIN_SECONDS = 0.1;

/** Draws the plots, by the names of their files. */
export function growthPlots(report: GrowthReport): Record<string, string> {
  const { registers, members, observers, values, failover, replaced, resized, extent } = report;
  const plots: Record<string, string> = {};
  const add = (file: string, what: string, part: Part | undefined) => {
    if (part === undefined) return;
    const common = { ...part, inFlight: extent.inFlight, name: 'perSecond' as const };
    const creates = operationPlot({ ...common, operation: 'create', title: 'Creates a second', subtitle: what });
    const reads = operationPlot({ ...common, operation: 'read', title: 'Reads a second', subtitle: what });
    plots[`${file}-creates.svg`] = creates;
    plots[`${file}-reads.svg`] = reads;
  };
  add('registers', 'by how many registers are written already; 3 members, 64-byte values', registers);
  add('members', 'by how many members there are; 64-byte values', members);
  add('observers', 'by how many observers there are; 3 members, 64-byte values', observers);
  add('values', 'by the size of the values; 3 members', values);
  if (failover !== undefined) plots['failover.svg'] = failoverPlot(failover);
  if (replaced !== undefined) {
    const title = 'A member loses its disk, and is replaced';
    plots['replaced.svg'] = steadyLoadPlot(title, replaced);
  }
  if (resized !== undefined) {
    const title = 'Three members become five, and three again';
    plots['resized.svg'] = steadyLoadPlot(title, resized);
  }
  return plots;
}

function failoverPlot({ figure, phaseSeconds, downSeconds, inFlight }: Failover): string {
  const points = (figure.timeline ?? [])
    .slice(0, Math.round((2 * phaseSeconds + downSeconds) / BIN_SECONDS))
    .map(({ operations }, bin): [number, number] => [(bin + 0.5) * BIN_SECONDS, operations / BIN_SECONDS]);
  return lineChart({
    title: 'Creates a second while one of three members is killed',
    subtitle: `${inFlight} requests in flight, each tenth of a second`,
    xLabel: 'seconds',
    yLabel: 'creates a second',
    moments: [
      { x: phaseSeconds, label: 'killed' },
      { x: phaseSeconds + downSeconds, label: 'started again' },
    ],
    series: [{ label: 'creates', points }],
  });
}
