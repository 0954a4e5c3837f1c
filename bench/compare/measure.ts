import { existsSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { asError } from '../../src/common/thrown.ts';
import { LAST_RELEASE } from '../../test/compatibility/releases/last-release.ts';
import { buildRelease, commitIn } from '../../test/compatibility/upgrade/release.ts';
import { aside } from '../growth/clusters.ts';
import { machineWords } from '../harness/machine.ts';
import type { CommonOptions } from '../harness/options.ts';
import { json, save } from '../harness/save.ts';
import type { Site } from '../harness/site.ts';
import { runOf } from '../release/parts/run.ts';
import { ROWS } from './rows.ts';
import { type Comparison, isProblem, reportOn, withSecondLook } from './verdict.ts';

/** Five rounds of two equal builds have ranges apart, to the worse side, once in 252 figures. */
export const SIZES = { rounds: 5, seconds: 1.5, warmupSeconds: 0.3, warmSeconds: 3 };

export interface Options extends CommonOptions {
  readonly before?: string;
  readonly rows: readonly (keyof typeof ROWS)[];
}

/**
 * Measures two builds in turns, and saves the report after each row.
 * @throws Error if a figure is worse or missing.
 */
export async function compareBuilds(site: Site, options: Options): Promise<void> {
  const { stele, before = await buildLastRelease(site), out } = options;
  for (const main of [stele, before]) if (!existsSync(main)) throw new Error(`There is no ${main}: build it first.`);
  const run = { ...(await runOf(site, { ...options, etcd: '' }, ['stele'], SIZES)), before };
  const { rounds, seconds } = run.extent;
  const setup = `${stele} against ${options.before ?? LAST_RELEASE}, in ${rounds} × ${seconds} s, on ${machineWords()}.`;
  const figures: Comparison[] = [];
  const longer = { ...run, extent: { ...run.extent, rounds: 2 * rounds } };
  const report = () => `${setup}\n\n${reportOn(figures)}`;
  for (const row of options.rows) {
    const startedMs = performance.now();
    site.tell(`\nROW ${row}`);
    try {
      const measured = await withSecondLook(await aside(run, ROWS[row]), () => {
        site.tell(`ROW ${row} has an inconclusive figure, and is measured again`);
        return aside(longer, ROWS[row]);
      });
      for (const figure of measured) figures.push({ ...figure, name: `${row}: ${figure.name}` });
    } catch (error) {
      site.signal.throwIfAborted();
      site.tell(`FAILED ${row}: ${asError(error).message}`);
      figures.push({ name: row, better: 'higher', stele: [], before: [] });
    }
    site.tell(`ROW ${row} took ${Math.round((performance.now() - startedMs) / 1_000)} s`);
    await save(out, { 'compare.md': report(), 'compare.json': json({ setup, figures }) });
  }
  site.tell(`\n${report()}\nSaved in ${out}`);
  if (figures.some(isProblem)) throw new Error('Some figures are worse or missing: see above.');
}

/** Returns the `main.js` of the last release, which lasts as long as the site. */
async function buildLastRelease({ undo }: Site): Promise<string> {
  if ((await commitIn(LAST_RELEASE)) === undefined)
    throw new Error(`The history lacks ${LAST_RELEASE}: run git fetch --unshallow, or give --before.`);
  const folder = await buildRelease(LAST_RELEASE);
  undo.add(() => rm(folder, { recursive: true, force: true }));
  return join(folder, 'dist/cli/main.js');
}
