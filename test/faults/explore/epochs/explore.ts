import type { Limits } from '../breadth-first.ts';
import { controlRow, controlsHeader, numbered, row, worldRow, worldsHeader } from '../print.ts';
import { CONTROLS, HARMLESS, STOPPING } from './controls.ts';
import { progressOf } from './progress.ts';
import { SHIPPED } from './rules.ts';
import { search } from './search.ts';
import { CHANGES, WHOLE_WORLDS } from './worlds.ts';

const LEGEND = `Several epochs: the members change while the cluster runs. Any store may be sealed, and enter the next epoch, at any time or
never; a lost disk is a store that never speaks again. A store reads the register that it adopts at one moment, and enters
at a later one. A read begins once a value was told. Messages leave the network once they can have no effect any more; where
there is a *, they stay.`;

/** Searches everything about epochs. @returns whether all was as it must be. */
export function exploreEpochs(limits: Limits, traces: boolean): boolean {
  const good = [worlds(limits), changes()];
  console.log(`\n${LEGEND}`);
  good.push(controls(limits, traces), harmless(limits));
  return good.every(Boolean);
}

function worlds(limits: Limits): boolean {
  console.log(`\nSeveral epochs\n\n${worldsHeader()}\n`);
  const reports = WHOLE_WORLDS.map((world) => {
    const report = search(world, limits);
    console.log([worldRow(world.title, report), ...numbered(report.story)].join('\n'));
    return report;
  });
  return reports.every(({ complete }) => complete);
}

function changes(): boolean {
  console.log(`\nA way on from every state, whichever disks are lost\n\n${row('change', ['states', 'stuck'], '')}\n`);
  const good = CHANGES.map((world) => {
    const { states, stuck, story } = progressOf(world, SHIPPED);
    console.log([row(world.title, [states, stuck], ''), ...numbered(story)].join('\n'));
    return stuck === 0;
  });
  const caught = STOPPING.map(({ title, world, rules }) => {
    const { states, stuck } = progressOf(world, rules);
    console.log(row(`planted: ${title}`, [states, stuck], ''));
    return stuck > 0;
  });
  return [...good, ...caught].every(Boolean);
}

function controls(limits: Limits, traces: boolean): boolean {
  console.log(`\nChanges to the rules of epochs: each must be caught\n\n${controlsHeader()}\n`);
  const reports = CONTROLS.map(({ title, world, rules }) => {
    const report = search(world, limits, rules);
    console.log(controlRow(title, report, report.story.length));
    if (traces) console.log(`${numbered(report.story).join('\n')}\n`);
    return report;
  });
  return reports.every(({ violation }) => violation !== undefined);
}

function harmless(limits: Limits): boolean {
  console.log(`\nChanges that do no harm\n\n${worldsHeader()}\n`);
  const reports = HARMLESS.map(({ title, world, rules, why }) => {
    const report = search(world, limits, rules);
    console.log([worldRow(title, report), `  because ${why}`, ...numbered(report.story)].join('\n'));
    return report;
  });
  return reports.every(({ complete }) => complete);
}
