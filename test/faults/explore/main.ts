import { parseArgs } from 'node:util';
import type { Limits } from './breadth-first.ts';
import type { ModelConfig } from './config.ts';
import { LARGE_CONFIGS, WHOLE_CONFIGS } from './configs.ts';
import type { Control } from './control.ts';
import { CONTROLS } from './controls.ts';
import { exploreCopies } from './copy/explore.ts';
import { exploreEpochs } from './epochs/explore.ts';
import { exploreFloors } from './floors/explore.ts';
import { LARGE_HOME_CONFIGS, WHOLE_HOME_CONFIGS } from './home-configs.ts';
import { HOME_CONTROLS } from './home-controls.ts';
import { configRow, configsHeader, controlRow, controlsHeader, traceLines } from './print.ts';
import { SHIPPED } from './rules.ts';
import { type Report, search } from './search.ts';

const USAGE = `Searches every interleaving of the shipped protocol in small worlds, then as much of larger ones as the limits allow,
then shows that the search catches each of a list of mistakes.

  npm run explore -- [--budget-seconds 60] [--states-max 30000000] [--traces] [--epochs] [--floors] [--copies]

  --budget-seconds  how long each of the larger worlds may take
  --states-max      how many states any world may have; 60 to 100 bytes each
  --traces          print the way to each mistake, step by step
  --epochs          search only the worlds in which the members change
  --floors          search only the worlds with floors, retirement or a write that is passed on
  --copies          search only the worlds in which journals are followed, compared and copied`;

const LEGEND = `The network keeps every message from the moment that it is sent: any may come at any later time, any number of times,
or never, so loss, duplication and reordering are all in it. An acceptor may crash and restart at every step, and keeps
what it saved; a writer may give up a round at every step, and where the world says so crash and restart with another
value to write. A home opens once in each incarnation, what its own store does not hold; it crashes together with its own
acceptor. Three acceptors and one register, unless the world says otherwise. Acceptors that differ by name alone are taken
as one (symmetry). * Replies that come too late for their round leave the network; that they count for nothing
was checked apart, for each such reply and each round that was open.`;

const options = {
  'budget-seconds': { type: 'string', default: '60' },
  'states-max': { type: 'string', default: '30000000' },
  traces: { type: 'boolean', default: false },
  epochs: { type: 'boolean', default: false },
  floors: { type: 'boolean', default: false },
  copies: { type: 'boolean', default: false },
  help: { type: 'boolean', default: false },
} as const;

function numberIn(text: string, flag: string): number {
  const number = Number(text);
  if (number > 0) return number;
  throw new Error(`--${flag} takes a number above 0, and "${text}" is none.`);
}

/** @returns whether everything was as it must be. */
function explore(limits: Limits, budgetMs: number, traces: boolean): boolean {
  const large = { ...limits, budgetMs };
  const good = [
    configs('Rounds with both phases', WHOLE_CONFIGS, limits),
    configs('The same, stopped at a budget', LARGE_CONFIGS, large),
    configs('With a home that opens in round 0', WHOLE_HOME_CONFIGS, limits),
    configs('The same, stopped at a budget', LARGE_HOME_CONFIGS, large),
  ];
  console.log(`\n${LEGEND}`);
  good.push(
    controls('Changes to the rules of rounds', CONTROLS, limits, traces),
    controls('Changes to the rules of round 0', HOME_CONTROLS, limits, traces),
  );
  return good.every(Boolean);
}

/** @returns whether they were searched as far as they should be, and nothing was found. */
function configs(title: string, list: readonly ModelConfig[], limits: Limits): boolean {
  console.log(`\n${title}\n\n${configsHeader()}\n`);
  const reports = list.map((config) => {
    const report = search(config, limits, SHIPPED);
    console.log(configRow(config.title + (config.lateReplies ? '' : ' *'), report));
    for (const line of traceLines(report)) console.log(line);
    return report;
  });
  return reports.every(({ complete, violation }) =>
    Number.isFinite(limits.budgetMs) ? violation === undefined : complete && violation === undefined,
  );
}

/** @returns whether each was caught. */
function controls(title: string, list: readonly Control[], limits: Limits, traces: boolean): boolean {
  console.log(`\n${title}: each must be caught\n\n${controlsHeader()}\n`);
  const reports = list.map((control) => {
    const report: Report = search(control.config, limits, control.rules);
    const lines = traceLines(report);
    console.log(controlRow(control.title, report, lines.length - 1));
    if (traces) console.log(`${lines.join('\n')}\n`);
    return report;
  });
  return reports.every(({ violation }) => violation !== undefined);
}

const { values } = parseArgs({ options });
if (values.help) console.log(USAGE);
else {
  const budgetMs = 1_000 * numberIn(values['budget-seconds'], 'budget-seconds');
  const statesMax = numberIn(values['states-max'], 'states-max');
  const limits = { statesMax, budgetMs: Number.POSITIVE_INFINITY, now: () => performance.now() };
  const isAll = !values.epochs && !values.floors && !values.copies;
  const good = [
    !isAll || explore(limits, budgetMs, values.traces),
    !(isAll || values.floors) || exploreFloors(limits, values.traces),
    !(isAll || values.epochs) || exploreEpochs(limits, values.traces),
    !(isAll || values.copies) || (await exploreCopies(limits, values.traces)),
  ].every(Boolean);
  console.log(good ? '\nNo disagreement, and every control was caught.' : '\nNot as it must be: see above.');
  process.exitCode = good ? 0 : 1;
}
