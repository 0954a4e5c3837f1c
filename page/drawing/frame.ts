import type { Recording } from '../recording.ts';
import { type Flight, historyOf } from './history.ts';
import { type Picture, Sum } from './sum.ts';

export type { DrawnMember } from './sum.ts';

/** A message on its way. */
export interface DrawnFlight extends Flight {
  /** How far it has come, from 0 to 1. */
  readonly place: number;
  /** `unseen`: nobody has told yet whether it arrived. */
  readonly fate: 'arrives' | 'lost' | 'unseen';
}

/** The picture at one moment, as plain data. */
export interface Frame extends Picture {
  readonly atMs: number;
  readonly flights: readonly DrawnFlight[];
}

/** An old message of which nobody knows the end is not drawn for ever. */
const UNSEEN_MS = 10_000;

/** Draws a recording at a moment. The same arguments give the same picture, whatever was drawn before. */
export function frameAt({ header, events }: Recording, atMs: number, register?: string): Frame {
  const history = historyOf(events);
  const sum = new Sum(header, register);
  for (const event of history.events) {
    if (event.atMs > atMs) break;
    sum.take(event);
  }
  const flights = history.flights.flatMap((flight) => drawnFlight(flight, atMs) ?? []);
  return { atMs, flights, ...sum.drawn() };
}

function drawnFlight(flight: Flight, atMs: number): DrawnFlight | undefined {
  const { sentMs, receivedMs, lostMs } = flight;
  if (atMs < sentMs) return undefined;
  if (receivedMs !== undefined) {
    if (atMs >= receivedMs) return undefined;
    return { ...flight, fate: 'arrives', place: (atMs - sentMs) / (receivedMs - sentMs) };
  }
  if (lostMs !== undefined) {
    // It bursts half way: nobody can say where it was lost.
    return atMs >= lostMs ? undefined : { ...flight, fate: 'lost', place: (0.5 * (atMs - sentMs)) / (lostMs - sentMs) };
  }
  const waitedMs = atMs - sentMs;
  return waitedMs > UNSEEN_MS ? undefined : { ...flight, fate: 'unseen', place: 0.5 * (1 - 1 / (1 + waitedMs)) };
}
