import type { Histogram } from './histogram.ts';

type Labels = Readonly<Record<string, string | number>>;

/** A histogram, and the factor that converts its values to the unit of the metric. */
interface Scaled {
  readonly histogram: Histogram;
  readonly factor: number;
}

export type MetricSample = readonly [labels: Labels, value: number | boolean | Scaled];

/** A metric with all of its series. */
export interface Metric {
  readonly name: string;
  readonly type: 'counter' | 'gauge' | 'histogram';
  /** One sentence. */
  readonly help: string;
  readonly samples: readonly MetricSample[];
}

/** Declares a metric. A value without labels is its only series. */
export function metric(
  type: Metric['type'],
  name: string,
  help: string,
  values: MetricSample[1] | readonly MetricSample[],
): Metric {
  return { type, name, help, samples: Array.isArray(values) ? values : [[{}, values as MetricSample[1]]] };
}

/**
 * Formats metrics in the text format of Prometheus, version 0.0.4.
 * @param common the labels of every series.
 */
export function formatMetrics(metrics: readonly Metric[], common: Labels = {}): string {
  return metrics
    .flatMap(({ name, type, help, samples }) => [
      `# HELP ${name} ${help}`,
      `# TYPE ${name} ${type}`,
      ...samples.flatMap(([labels, value]) => seriesOf(name, { ...common, ...labels }, value)),
    ])
    .map((line) => `${line}\n`)
    .join('');
}

function seriesOf(name: string, labels: Labels, value: MetricSample[1]): string[] {
  if (typeof value !== 'object') return [`${name}${formatLabels(labels)} ${Number(value)}`];
  const { histogram, factor } = value;
  let total = 0;
  const buckets = histogram.counts.map((count, index) => {
    const bound = histogram.bounds[index];
    total += count;
    return `${name}_bucket${formatLabels({ ...labels, le: bound === undefined ? '+Inf' : bound * factor })} ${total}`;
  });
  return [
    ...buckets,
    `${name}_sum${formatLabels(labels)} ${histogram.sum * factor}`,
    `${name}_count${formatLabels(labels)} ${total}`,
  ];
}

function formatLabels(labels: Labels): string {
  const pairs = Object.entries(labels).map(([name, value]) => `${name}=${JSON.stringify(String(value))}`);
  return pairs.length === 0 ? '' : `{${pairs.join(',')}}`;
}
