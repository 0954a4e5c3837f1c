import type { Limits } from '../breadth-first.ts';
import { configRow, configsHeader, controlRow, controlsHeader, numbered, row } from '../print.ts';
import { CONTROLS, WHOLE_CONFIGS } from './configs.ts';
import { FAST_ACCEPT_CONTROLS, searchFastAccepts } from './fast-accepts.ts';
import { search } from './search.ts';

/** Searches how journals are copied and skipped. @returns whether all was as it must be. */
export async function exploreCopies(limits: Limits, traces: boolean): Promise<boolean> {
  const good: boolean[] = [];
  console.log(`\nFollowing, comparing and copying journals\n\n${configsHeader()}\n`);
  for (const config of WHOLE_CONFIGS) {
    const report = await search(config, limits);
    console.log([configRow(config.title, report), ...numbered(report.story)].join('\n'));
    good.push(report.complete);
  }
  console.log(`\nChanges to these procedures: each must be caught\n\n${controlsHeader()}\n`);
  for (const { title, config, rules } of CONTROLS) {
    const report = await search(config, limits, rules);
    console.log(controlRow(title, report, report.depth));
    if (traces) console.log(`${numbered(report.story).join('\n')}\n`);
    good.push(report.violation !== undefined);
  }
  console.log(`\nPassing over openings\n\n${row('rules', ['pairs', 'passed over'], 'verdict')}\n`);
  for (const { title, rules } of [{ title: 'as shipped', rules: undefined }, ...FAST_ACCEPT_CONTROLS]) {
    const { pairs, passed, story } = await searchFastAccepts(rules);
    console.log(row(rules ? `planted: ${title}` : title, [pairs, passed], story.join('; ') || 'no vote is missed'));
    good.push((story.length === 0) === (rules === undefined));
  }
  return good.every(Boolean);
}
