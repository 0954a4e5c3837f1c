import type { Limits } from '../breadth-first.ts';
import { controlRow, controlsHeader, numbered, worldRow, worldsHeader } from '../print.ts';
import { search } from './search.ts';
import { CONTROLS, WHOLE_WORLDS } from './worlds.ts';

/** Searches the worlds with floors. @returns whether all were searched whole, and each planted mistake was caught. */
export function exploreFloors(limits: Limits, traces: boolean): boolean {
  console.log(`\nWith floors, retirement or a passed write\n\n${worldsHeader()}\n`);
  const worlds = WHOLE_WORLDS.map((world) => {
    const report = search(world, limits);
    console.log([worldRow(world.title, report), ...numbered(report.story)].join('\n'));
    return report.complete;
  });
  console.log(
    `\nChanges to the rules of floors, retirement and passed writes: each must be caught\n\n${controlsHeader()}\n`,
  );
  const controls = CONTROLS.map(({ title, world, rules }) => {
    const report = search(world, limits, rules);
    console.log(controlRow(title, report, report.story.length));
    if (traces) console.log(`${numbered(report.story).join('\n')}\n`);
    return report.violation !== undefined;
  });
  return [...worlds, ...controls].every(Boolean);
}
