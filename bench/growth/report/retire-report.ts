import { median } from '../../harness/median.ts';
import { middleOf, ratioOf } from '../../harness/report/figures.ts';
import { verdict } from '../../harness/report/goals.ts';
import { figure, table, times } from '../../harness/report/markdown.ts';
import type { AgeCosts, StayingCost } from '../age.ts';
import type { Keeping } from '../keeping.ts';
import type { ErasingRound, ManyRules } from '../retiring.ts';
import type { MovingWindow, WindowSizes } from '../window.ts';

const MIB_BYTES = 1_048_576;

/** Builds a row that compares two figures with a goal for their ratio. */
function row(what: string, [one, other]: readonly number[], goal: '≤' | '≥', limit: number, ratio?: number): string[] {
  const found = ratio ?? (other ?? Number.NaN) / (one ?? Number.NaN);
  const isReached = goal === '≤' ? found <= limit : found >= limit;
  const figures = [one, other].map((number) => figure(number ?? Number.NaN));
  return [what, ...figures, times(found), `${goal} ${limit} ×`, verdict(found, isReached)];
}

export function windowSection({ registers, sizes, replacedMs, freshReplacedMs }: MovingWindow): string[] {
  const of = (field: keyof WindowSizes, unit: number) => sizes.map((size) => (size[field] ?? Number.NaN) / unit);
  const written = sizes.map((size) => `after ${size.written.toLocaleString('en')}`);
  const rows = [
    row('disk, MiB', of('diskBytes', MIB_BYTES), '≤', 1.2),
    row('memory, MiB', of('memoryBytes', MIB_BYTES), '≤', 1.2),
    row('stream, MiB', of('streamBytes', MIB_BYTES), '≤', 1.2),
    row('serves after a kill, ms', of('restartMs', 1), '≤', 1.2),
  ];
  const replacing = row('replacing a member, ms', [freshReplacedMs, replacedMs], '≤', 1.3);
  return [
    `## A window of ${registers.toLocaleString('en')} registers`,
    '',
    `The erasing ended ${of('trailingMs', 1_000).map(figure).join(' s and ')} s after the last write.`,
    '',
    table(['', ...written, 'ratio', 'goal', ''], rows),
    '',
    table(['', 'a fresh cluster', 'afterwards', 'ratio', 'goal', ''], [replacing]),
    '',
  ];
}

export function erasingSection(rounds: readonly ErasingRound[]): string[] {
  const compare = (what: string, field: 'perSecond' | 'p99Ms', goal: '≤' | '≥', limit: number) => {
    const figures = (['without', 'during'] as const).map((when) => median(rounds.map((round) => round[when][field])));
    return row(what, figures, goal, limit, median(rounds.map(({ without, during }) => during[field] / without[field])));
  };
  const lasted = rounds.filter(({ hasLasted }) => hasLasted).length;
  return [
    '## Writes while the stores erase',
    '',
    `The erasing outlasted the turn in ${lasted} of ${rounds.length} rounds, and took ${figure(median(rounds.map((round) => round.erasedSeconds)))} s.`,
    '',
    table(
      ['', 'without', 'while erasing', 'ratio', 'goal', ''],
      [compare('creates a second', 'perSecond', '≥', 0.85), compare('p99, ms', 'p99Ms', '≤', 2)],
    ),
    '',
  ];
}

export function rulesSection({ rules, addedSeconds, cells: [none, many] }: ManyRules): string[] {
  if (none === undefined || many === undefined) return [];
  const rates = [none, many].map((cell) => middleOf(cell).perSecond);
  return [
    `## ${rules.toLocaleString('en')} rules of retirement`,
    '',
    `Adding them took ${figure(addedSeconds)} s.`,
    '',
    table(
      ['', 'no rules', 'with them', 'ratio', 'goal', ''],
      [row('creates a second', rates, '≥', 0.97, ratioOf(many, none, 'perSecond'))],
    ),
    '',
  ];
}

export function ageSection(costs: readonly AgeCosts[] | undefined): string[] {
  if (costs === undefined) return [];
  const of = (field: keyof AgeCosts) => costs.map((cost) => cost[field]);
  const rows = [
    row('slowest list while a mark moves, ms', of('slowestListMs'), '≤', 2),
    row('`stele retired`, ms', of('retiredMs'), '≤', 1.5),
    row('serves after a kill, ms', of('startMs'), '≤', 1.5),
  ];
  const moves = of('moves').map((number) => `after ${number.toLocaleString('en')}`);
  return ['## Many moves of a mark', '', table(['', ...moves, 'ratio', 'goal', ''], rows), ''];
}

export function stayingSection(costs: readonly StayingCost[] | undefined): string[] {
  if (costs === undefined) return [];
  const rows = costs.map(({ stayingBytes, seconds, readBytes }) => {
    const [mib, goal] = [readBytes / MIB_BYTES, (20 * seconds) / 30];
    return [figure(stayingBytes / MIB_BYTES), figure(mib), `≤ ${figure(goal)}`, verdict(mib, mib <= goal)];
  });
  return [
    '## Erasing beside registers that stay',
    '',
    `The most that one member read in ${costs[0]?.seconds} s, at 10 writes a second under \`--keep 10s\`:`,
    '',
    table(['MiB that stay', 'MiB read', 'goal', ''], rows),
    '',
  ];
}

/** A stream counts as level from this ratio on. The rate of the writes varies a little between two steps of a mark. */
const LEVEL = 0.97;

export function keepingSection(clusters: readonly Keeping[] | undefined): string[] {
  if (clusters === undefined) return [];
  const rows = clusters.flatMap(({ roundTripMs, rates }) =>
    rates.map(({ names, offered, stored, deleted }) => [
      ...[roundTripMs, names, offered].map(String),
      ...[stored, deleted].map(figure),
      times(deleted / stored),
      verdict(deleted / stored, deleted / stored >= LEVEL),
    ]),
  );
  const ceilings = clusters.map(({ roundTripMs, ceiling }) => [
    `${roundTripMs}`,
    figure(ceiling.stored),
    figure(ceiling.deleted),
  ]);
  return [
    '## The stream under `--keep`',
    '',
    'Decisions a second, with three replicas:',
    '',
    table(['ms from JetStream', 'names', 'offered', 'stored', 'deleted', 'deleted ÷ stored', ''], rows),
    '',
    'The ceiling, while a backlog lasts and writes go on:',
    '',
    table(['ms from JetStream', 'stored', 'deleted'], ceilings),
    '',
  ];
}
