import type { Limits } from '../breadth-first.ts';
import { configRow, configsHeader, controlRow, controlsHeader, numbered } from '../print.ts';
import { CONTROLS, WHOLE_CONFIGS } from './configs.ts';
import { search } from './search.ts';

/** Searches the model configurations with floors. @returns whether all were searched whole, and each seeded bug was caught. */
export function exploreFloors(limits: Limits, traces: boolean): boolean {
  console.log(`\nWith floors, retirement or a passed write\n\n${configsHeader()}\n`);
  const configs = WHOLE_CONFIGS.map((config) => {
    const report = search(config, limits);
    console.log([configRow(config.title, report), ...numbered(report.story)].join('\n'));
    return report.complete;
  });
  console.log(
    `\nChanges to the rules of floors, retirement and passed writes: each must be caught\n\n${controlsHeader()}\n`,
  );
  const controls = CONTROLS.map(({ title, config, rules }) => {
    const report = search(config, limits, rules);
    console.log(controlRow(title, report, report.story.length));
    if (traces) console.log(`${numbered(report.story).join('\n')}\n`);
    return report.violation !== undefined;
  });
  return [...configs, ...controls].every(Boolean);
}
