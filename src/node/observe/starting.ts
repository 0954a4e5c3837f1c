import type { MemberState } from '../../common/events.ts';
import { formatMetrics, type Metric, type MetricSample, metric } from './prometheus.ts';

/* The metrics of health, which exist from the first scrape: an alert cannot fire on a series that is absent. */

const STATES: readonly MemberState[] = ['joining', 'serving', 'draining', 'stopped', 'failed'];

/** A process whose member does not exist yet, because it waits for NATS or opens its store. */
export interface Starting {
  /** The names in its store. Undefined if they cannot be read before the store is open. */
  names?: { readonly cluster: string; readonly member: string } | undefined;
  hasReachedNats?: boolean;
}

/** Formats the metrics of a process whose member does not exist yet. */
export function startingMetrics({ names, hasReachedNats = false }: Starting): string {
  // Without its labels, the series would stand for a whole cluster of its own that has no quorum.
  const quorum = names === undefined ? [] : [quorumMetric(false)];
  return formatMetrics([stateMetric('joining'), ...quorum, connectedMetric(hasReachedNats)], names);
}

export function stateMetric(state: MemberState): Metric {
  const samples = STATES.map((each): MetricSample => [{ state: each }, each === state]);
  return metric('gauge', 'stele_member_state', 'The state of the member: 1 for the current one.', samples);
}

export function quorumMetric(hasQuorum: boolean): Metric {
  return metric('gauge', 'stele_quorum', 'Whether the member and a majority hear each other.', hasQuorum);
}

export function connectedMetric(isConnected: boolean): Metric {
  return metric('gauge', 'stele_nats_connected', 'Whether the member is connected to NATS.', isConnected);
}
