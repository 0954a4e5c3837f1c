import type { RecordedEvent, RecordedMessage, RecordedRegister } from '../recording.ts';
import type { Flight, History } from './history.ts';

/** A message in the order of events: a line from one member to another. */
export interface OrderedMessage {
  readonly id: string;
  readonly from: string;
  readonly to: string;
  readonly message: RecordedMessage;
  /** The rows in which it was sent and arrived; the latter is undefined if it was not seen to. */
  readonly sentRow: number;
  readonly receivedRow: number | undefined;
  readonly event: RecordedEvent;
}

/** Something that happened at one member. */
export interface OrderedMark {
  readonly member: string;
  readonly row: number;
  readonly text: string;
  readonly event: RecordedEvent;
}

export interface Order {
  readonly rows: number;
  readonly messages: readonly OrderedMessage[];
  readonly marks: readonly OrderedMark[];
  /** The moment of each row. */
  readonly moments: readonly number[];
}

/** The most rows that are drawn. A register that is fought over for long has more. */
const ROWS_MAX = 400;

/** Puts what happened to a register into rows, one for each moment: what counts is the order, and not the distance. */
export function orderOf({ events, flights }: History, register: string | undefined): Order {
  const own = flights.filter(({ message }) => message.register === register && register !== undefined);
  const marks = events.flatMap((event) => markOf(event, register) ?? []);
  const times = own.flatMap(({ sentMs, receivedMs }) => [sentMs, receivedMs ?? sentMs]);
  const all = new Set([...times, ...marks.map(({ event }) => event.atMs)]);
  const moments = [...all].sort((a, b) => a - b).slice(0, ROWS_MAX);
  const rows = new Map(moments.map((moment, row) => [moment, row]));
  return {
    rows: moments.length,
    moments,
    messages: own.flatMap((flight) => orderedMessage(flight, rows) ?? []),
    marks: marks.flatMap((mark) => {
      const row = rows.get(mark.event.atMs);
      return row === undefined ? [] : [{ ...mark, row }];
    }),
  };
}

function orderedMessage(flight: Flight, rows: ReadonlyMap<number, number>): OrderedMessage | undefined {
  const { id, from, to, message, sentMs, receivedMs } = flight;
  const sentRow = rows.get(sentMs);
  if (sentRow === undefined) return undefined;
  const receivedRow = receivedMs === undefined ? undefined : rows.get(receivedMs);
  return { id, from, to, message, sentRow, receivedRow, event: { type: 'sent', id, from, to, message, atMs: sentMs } };
}

function savedText({ promised, accepted, decided }: RecordedRegister): string {
  if (decided) return 'knows: decided';
  return accepted?.ballot === promised ? `accepts ${accepted.value}` : `promises ${promised}`;
}

function markOf(event: RecordedEvent, register: string | undefined): Omit<OrderedMark, 'row'> | undefined {
  switch (event.type) {
    case 'saved': {
      const saved = event.registers.find((one) => one.register === register);
      if (saved === undefined) return undefined;
      return { member: event.member, text: savedText(saved), event };
    }
    case 'learned':
    case 'found':
      return event.register === register ? { member: event.member, text: 'knows: decided', event } : undefined;
    case 'called':
      if (event.register !== register || event.member === undefined) return undefined;
      return { member: event.member, text: `${event.operation} ${event.value ?? ''}`, event };
    default:
      return undefined;
  }
}
