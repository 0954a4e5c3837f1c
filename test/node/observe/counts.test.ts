import { expect, test } from 'vitest';
import { EventCounts } from '../../../src/node/observe/counts.ts';
import { Histogram } from '../../../src/node/observe/histogram.ts';
import { formatMetrics } from '../../../src/node/observe/prometheus.ts';
import { seriesIn } from './series.ts';

test('a value is counted in the first bucket that is large enough for it', () => {
  const values = [0, 0.1, 0.5, 0.500001, 1, 1.5, 2, 2.1, 4, 7.9, 8, 8.1, 1e6, 1e300, Number.POSITIVE_INFINITY];
  for (const value of values) {
    const histogram = new Histogram(0.5, 5);
    histogram.record(value);
    const bucket = histogram.bounds.findIndex((bound) => value <= bound);
    expect(histogram.counts.indexOf(1), `${value}`).toBe(bucket === -1 ? 5 : bucket);
  }
});

test('processes that are no members share one series, however many there are', () => {
  let members = ['n1'];
  const counts = new EventCounts(() => members);
  members = ['n1', 'n2'];
  const refuse = (member: string) => counts.hear({ type: 'peer-refused', member, refusal: 'not-a-member' });
  for (const member of ['n2', 'x1', 'x2', 'x3']) refuse(member);
  const series = [...seriesIn(formatMetrics(counts.metrics()))].filter(([name]) => name.includes('refused'));
  expect(series).toEqual([
    ['stele_peer_refused_total{peer="n2",refusal="not-a-member"}', 1],
    ['stele_peer_refused_total{peer="other",refusal="not-a-member"}', 3],
  ]);
});
