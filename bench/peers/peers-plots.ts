import type { Operation } from '../harness/client.ts';
import { operationPlot } from '../harness/report/operation-plot.ts';
import { ECHO, type PeersReport } from '../harness/report/peers-report.ts';

/** Draws the plots of the operations that were measured, by the names of their files. */
export function peersPlots({ contenders, cells, extent }: PeersReport): Record<string, string> {
  const what = 'three servers each on one machine, 64-byte values';
  const plot = (operation: Operation, name: 'perSecond' | 'p50Ms', title: string, subtitle: string) =>
    operationPlot({
      ...{ title, subtitle, operation, name },
      rows: contenders,
      main: 'stele',
      cells,
      inFlight: extent.inFlight,
    });
  const has = (operation: Operation) =>
    cells.some((cell) => cell.operation === operation && cell.contender !== ECHO && cell.turns.length > 0);
  return {
    ...(has('create') && {
      'creates.svg': plot('create', 'perSecond', 'Creates a second', what),
      'creates-latency.svg': plot('create', 'p50Ms', 'How long a create takes', `p50; ${what}`),
    }),
    ...(has('read') && {
      'reads.svg': plot('read', 'perSecond', 'Reads a second, of keys that exist', what),
      'reads-latency.svg': plot('read', 'p50Ms', 'How long a read takes', `p50; ${what}`),
    }),
  };
}
