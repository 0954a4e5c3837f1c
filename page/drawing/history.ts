import { NO_EPOCH } from '../../src/protocol/epochs.ts';
import { registerOfEpoch } from '../../src/protocol/register.ts';
import type { RecordedEvent, RecordedMessage } from '../recording.ts';

/** A message, and what became of it. */
export interface Flight {
  readonly id: string;
  readonly from: string;
  readonly to: string;
  readonly message: RecordedMessage;
  readonly sentMs: number;
  /** When it arrived first; undefined if it did not, as far as is known. */
  readonly receivedMs: number | undefined;
  readonly lostMs: number | undefined;
}

/** The events in the order of their times, and the messages as a whole. */
export interface History {
  readonly events: readonly RecordedEvent[];
  readonly flights: readonly Flight[];
  readonly startMs: number;
  readonly endMs: number;
}

const known = new WeakMap<readonly RecordedEvent[], { readonly length: number; readonly history: History }>();

/** Orders a recording. The same array is ordered again only once it has grown. */
export function historyOf(events: readonly RecordedEvent[]): History {
  const earlier = known.get(events);
  if (earlier?.length === events.length) return earlier.history;
  const sorted = withoutSentinels(events).sort((a, b) => a.atMs - b.atMs);
  const startMs = sorted[0]?.atMs ?? 0;
  const history = { events: sorted, flights: flightsIn(sorted), startMs, endMs: sorted.at(-1)?.atMs ?? 0 };
  known.set(events, { length: events.length, history });
  return history;
}

/** Leaves out the queries with which a member only tests whether the others still answer: see `sentinels.ts`. */
function withoutSentinels(events: readonly RecordedEvent[]): RecordedEvent[] {
  const sentinel = registerOfEpoch(NO_EPOCH);
  const ids = new Set(events.flatMap((one) => (one.type === 'sent' && registerOf(one) === sentinel ? one.id : [])));
  return events.filter((event) => !('id' in event && ids.has(event.id)));
}

function flightsIn(events: readonly RecordedEvent[]): Flight[] {
  const flights = new Map<string, { -readonly [Key in keyof Flight]: Flight[Key] }>();
  // A message that was sent in the same moment as it arrived may be listed after that.
  for (const event of events) {
    if (event.type !== 'sent') continue;
    const { id, from, to, message, atMs } = event;
    flights.set(id, { id, from, to, message, sentMs: atMs, receivedMs: undefined, lostMs: undefined });
  }
  for (const event of events) {
    if (event.type !== 'received' && event.type !== 'lost') continue;
    const flight = flights.get(event.id);
    if (flight === undefined) continue;
    if (event.type === 'received') flight.receivedMs ??= event.atMs;
    else flight.lostMs ??= event.atMs;
  }
  return [...flights.values()];
}

/** The register that an event is about; undefined if it is about none, or about several. */
export function registerOf(event: RecordedEvent | undefined): string | undefined {
  if (event === undefined) return undefined;
  if (event.type === 'sent') return event.message.register;
  if (event.type === 'saved') return event.registers.length === 1 ? event.registers[0]?.register : undefined;
  return 'register' in event ? event.register : undefined;
}
