import { figure, table, times } from '../../harness/report/markdown.ts';
import type { Keeping } from '../keeping.ts';

export function keepingSection(clusters: readonly Keeping[]): string[] {
  const rows = clusters.flatMap(({ roundTripMs, rates }) =>
    rates.map(({ names, offered, stored, deleted }) => [
      ...[roundTripMs, names, offered].map(String),
      ...[stored, deleted].map(figure),
      times(deleted / stored),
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
    table(['ms from JetStream', 'names', 'offered', 'stored', 'deleted', 'deleted ÷ stored'], rows),
    '',
    'The ceiling, while a backlog lasts and writes go on:',
    '',
    table(['ms from JetStream', 'stored', 'deleted'], ceilings),
    '',
  ];
}
