import { matcherOf } from '../../../../../src/common/contract/patterns.ts';
import type { Violation } from '../../history/history.ts';
import { until } from '../clients/sleep.ts';
import type { Operation, SteadyClient, Watched } from './steady-client.ts';

export const ENDS = 'with a healthy majority in reach, every operation ends in time';
export const IS_WATCHED = 'a watch yields each won write, or a gap after it';
export const WATCHED_WITHIN_MS = 10_000;

/** A time in which a client cannot reach a healthy majority. */
export interface Outage {
  readonly fromMs: number;
  readonly toMs: number;
}

export interface Terms {
  /** The time in which an operation must end, with all its retries. It starts again after an outage. */
  readonly endsWithinMs: number;
  /** The time from `won` until each watch yields the write or a gap. It starts again after an outage. */
  readonly watchedWithinMs: number;
  /** Returns the outages of a client, in the order in which they began. */
  readonly outagesOf: (client: string, duty: Operation['kind'] | 'watch') => readonly Outage[];
  /** Returns the times in which a client may lose announcements without a gap: see "Limits of a watch" in GUIDE.md. */
  readonly hiddenLossesOf?: (client: string) => readonly Outage[];
}

/** Something that must happen by a deadline. */
interface Duty {
  readonly dueMs: number;
  readonly metMs: number | undefined;
  readonly violation: Violation;
}

/**
 * Checks each operation that has begun so far. Call it while the traffic goes on: other traffic is what can starve an
 * operation. It waits until each one has ended and was watched, or is overdue.
 */
export async function checkOperations(clients: readonly SteadyClient[], terms: Terms): Promise<Violation[]> {
  const begun = clients.flatMap((client) => client.operations.map((operation) => ({ client, operation })));
  const dutiesOf = ({ client, operation }: (typeof begun)[number]) => [
    dutyToEnd(client.name, operation, terms),
    ...clients.flatMap(({ name, watched }) => watched.flatMap((one) => dutiesToYield(name, one, operation, terms))),
  ];
  let open = begun;
  const isOpen = ({ metMs, dueMs }: Duty) => metMs === undefined && performance.now() <= dueMs;
  await until(() => {
    open = open.filter((one) => dutiesOf(one).some(isOpen));
    return open.length === 0;
  }, Number.POSITIVE_INFINITY);
  const missed = begun.flatMap(dutiesOf).filter(({ metMs = performance.now(), dueMs }) => metMs > dueMs);
  return missed.map(({ violation }) => violation);
}

function dutyToEnd(client: string, { kind, name, beganMs, endedMs }: Operation, terms: Terms): Duty {
  const dueMs = deadlineOf(beganMs, terms.endsWithinMs, terms.outagesOf(client, kind));
  const detail = `the ${kind} of ${client} began at ${show(beganMs)}, was due at ${show(dueMs)}, and ended at ${show(endedMs)}`;
  return { dueMs, metMs: endedMs, violation: { property: ENDS, register: name, detail } };
}

function dutiesToYield(client: string, watched: Watched, operation: Operation, terms: Terms): Duty[] {
  const { name, beganMs, endedMs, hasWon } = operation;
  if (!hasWon || endedMs === undefined || !matcherOf(watched.pattern)(name)) return [];
  if (terms.hiddenLossesOf?.(client).some(({ fromMs, toMs }) => fromMs <= endedMs && beganMs <= toMs)) return [];
  const dueMs = deadlineOf(endedMs, terms.watchedWithinMs, terms.outagesOf(client, 'watch'));
  const timesMs = [watched.decisionsMs.get(name) ?? [], watched.gapsMs.find((atMs) => atMs > beganMs) ?? []].flat();
  const metMs = timesMs.length === 0 ? undefined : Math.min(...timesMs);
  const detail = `it won at ${show(endedMs)}, and the watch of ${client} on ${watched.pattern} yielded it or a gap at ${show(metMs)}`;
  return [{ dueMs, metMs, violation: { property: IS_WATCHED, register: name, detail } }];
}

/** Returns the end of the first `withinMs` after `fromMs` that no outage interrupts. */
function deadlineOf(fromMs: number, withinMs: number, outages: readonly Outage[]): number {
  let dueMs = fromMs + withinMs;
  for (const outage of outages) if (outage.fromMs < dueMs) dueMs = Math.max(dueMs, outage.toMs + withinMs);
  return dueMs;
}

function show(atMs: number | undefined): string {
  return atMs === undefined ? 'no time' : `${Math.round(atMs)} ms`;
}
