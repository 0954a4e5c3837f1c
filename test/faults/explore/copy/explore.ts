import type { Limits } from '../breadth-first.ts';
import { controlRow, controlsHeader, numbered, row, worldRow, worldsHeader } from '../print.ts';
import { OPENING_CONTROLS, searchOpenings } from './openings.ts';
import { search } from './search.ts';
import { CONTROLS, WHOLE_WORLDS } from './worlds.ts';

/** Searches how journals are copied and skipped. @returns whether all was as it must be. */
export async function exploreCopies(limits: Limits, traces: boolean): Promise<boolean> {
  const good: boolean[] = [];
  console.log(`\nFollowing, comparing and copying journals\n\n${worldsHeader()}\n`);
  for (const world of WHOLE_WORLDS) {
    const report = await search(world, limits);
    console.log([worldRow(world.title, report), ...numbered(report.story)].join('\n'));
    good.push(report.complete);
  }
  console.log(`\nChanges to these procedures: each must be caught\n\n${controlsHeader()}\n`);
  for (const { title, world, rules } of CONTROLS) {
    const report = await search(world, limits, rules);
    console.log(controlRow(title, report, report.depth));
    if (traces) console.log(`${numbered(report.story).join('\n')}\n`);
    good.push(report.violation !== undefined);
  }
  console.log(`\nPassing over openings\n\n${row('rules', ['pairs', 'passed over'], 'verdict')}\n`);
  for (const { title, rules } of [{ title: 'as shipped', rules: undefined }, ...OPENING_CONTROLS]) {
    const { pairs, passed, story } = await searchOpenings(rules);
    console.log(row(rules ? `planted: ${title}` : title, [pairs, passed], story.join('; ') || 'no vote is missed'));
    good.push((story.length === 0) === (rules === undefined));
  }
  return good.every(Boolean);
}
