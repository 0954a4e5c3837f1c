import { operationPlot } from '../../harness/report/operation-plot.ts';
import type { GrowthReport } from './growth-report.ts';
import { steadyLoadPlot } from './resizing-report.ts';

/** Draws the plots, by the names of their files. */
export function growthPlots({ registers, resized, extent: { inFlight } }: GrowthReport): Record<string, string> {
  const subtitle = 'by how many registers are written already; 3 members, 64-byte values';
  const common = registers && { ...registers, inFlight, subtitle, name: 'perSecond' as const };
  return {
    ...(common && {
      'registers-creates.svg': operationPlot({ ...common, operation: 'create', title: 'Creates a second' }),
      'registers-reads.svg': operationPlot({ ...common, operation: 'read', title: 'Reads a second' }),
    }),
    ...(resized && { 'resized.svg': steadyLoadPlot('Three members become five, and three again', resized) }),
  };
}
