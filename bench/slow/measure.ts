import { asError } from '../../src/common/thrown.ts';
import { aside } from '../growth/clusters.ts';
import type { SystemId } from '../harness/gather.ts';
import { type Run, withBefore } from '../release/parts/run.ts';
import { type Figures, record, SYSTEMS } from '../release/results.ts';
import { cellOf } from '../release/tables.ts';
import { measureDisks } from './disks.ts';
import { measureFlood } from './floods.ts';
import { measureLibraryFlood } from './library-floods.ts';
import { linesOf, ROWS, type Sample } from './rows.ts';

/** Measures slow disks and overload. A row that fails does not stop the others. */
export async function measureSlow(run: Run, rows = ROWS, systems = withBefore(run, SYSTEMS)): Promise<Figures> {
  const { tell, signal } = run.site;
  const figures: Figures = {};
  for (const [name, row] of Object.entries(rows)) {
    const add = async (ids: readonly SystemId[], measure: (own: Run) => Promise<Sample[]>) => {
      try {
        for (const sample of await aside(run, measure)) tell(recordSample(figures, name, sample));
      } catch (error) {
        signal.throwIfAborted();
        tell(`FAILED ${name}: ${asError(error).message}`);
        for (const figure of Object.keys(linesOf({ [name]: row })))
          for (const id of ids) record(figures, figure, id, [Number.NaN]);
      }
    };
    if ('syncsMs' in row) await add(systems, (own) => measureDisks(own, systems, row));
    else if ('syncMs' in row) for (const id of systems) await add([id], (own) => measureLibraryFlood(own, id, row));
    else for (const id of systems) await add([id], (own) => measureFlood(own, id, row));
  }
  return figures;
}

/** Returns the sample as a line of progress. */
function recordSample(all: Figures, row: string, { system, figures }: Sample): string {
  const words = [];
  for (const [figure, value] of Object.entries(figures)) {
    const name = `slow.${row}.${figure}`;
    all[name] ??= {};
    if (value === undefined) continue;
    record(all, name, system, [value]);
    words.push(`${figure} ${cellOf([value])}`);
  }
  return `${row}, ${system}: ${words.join(', ')}`;
}
