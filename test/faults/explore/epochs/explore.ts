import type { Limits } from '../breadth-first.ts';
import { configRow, configsHeader, controlRow, controlsHeader, numbered, row } from '../print.ts';
import { CHANGES, WHOLE_CONFIGS } from './configs.ts';
import { CONTROLS, HARMLESS, STOPPING } from './controls.ts';
import { progressOf } from './progress.ts';
import { SHIPPED } from './rules.ts';
import { search } from './search.ts';

const LEGEND = `Several epochs: the members change while the cluster runs. Any store may be sealed, and enter the next epoch, at any time or
never; a lost disk is a store that never speaks again. A store reads the register that it adopts at one moment, and enters
at a later one. A read begins once a value was told. Messages leave the network once they can have no effect any more; where
there is a *, they stay.`;

/** Searches everything about epochs. @returns whether all was as it must be. */
export function exploreEpochs(limits: Limits, traces: boolean): boolean {
  const good = [configs(limits), changes()];
  console.log(`\n${LEGEND}`);
  good.push(controls(limits, traces), harmless(limits));
  return good.every(Boolean);
}

function configs(limits: Limits): boolean {
  console.log(`\nSeveral epochs\n\n${configsHeader()}\n`);
  const reports = WHOLE_CONFIGS.map((config) => {
    const report = search(config, limits);
    console.log([configRow(config.title, report), ...numbered(report.story)].join('\n'));
    return report;
  });
  return reports.every(({ complete }) => complete);
}

function changes(): boolean {
  console.log(`\nA way on from every state, whichever disks are lost\n\n${row('change', ['states', 'stuck'], '')}\n`);
  const good = CHANGES.map((config) => {
    const { states, stuck, story } = progressOf(config, SHIPPED);
    console.log([row(config.title, [states, stuck], ''), ...numbered(story)].join('\n'));
    return stuck === 0;
  });
  const caught = STOPPING.map(({ title, config, rules }) => {
    const { states, stuck } = progressOf(config, rules);
    console.log(row(`planted: ${title}`, [states, stuck], ''));
    return stuck > 0;
  });
  return [...good, ...caught].every(Boolean);
}

function controls(limits: Limits, traces: boolean): boolean {
  console.log(`\nChanges to the rules of epochs: each must be caught\n\n${controlsHeader()}\n`);
  const reports = CONTROLS.map(({ title, config, rules }) => {
    const report = search(config, limits, rules);
    console.log(controlRow(title, report, report.story.length));
    if (traces) console.log(`${numbered(report.story).join('\n')}\n`);
    return report;
  });
  return reports.every(({ violation }) => violation !== undefined);
}

function harmless(limits: Limits): boolean {
  console.log(`\nChanges that do no harm\n\n${configsHeader()}\n`);
  const reports = HARMLESS.map(({ title, config, rules, why }) => {
    const report = search(config, limits, rules);
    console.log([configRow(title, report), `  because ${why}`, ...numbered(report.story)].join('\n'));
    return report;
  });
  return reports.every(({ complete }) => complete);
}
