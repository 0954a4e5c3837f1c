import type { Departure } from '../../common/contract/decisions-stream.ts';
import { runbookOf } from '../../common/contract/runbook.ts';
import type { Pulled } from '../../common/formats/journal.ts';
import { followStatus } from '../../common/nats-libraries/connection-status.ts';
import { Lifetime } from '../../common/timing/lifetime.ts';
import { isHome } from '../../protocol/succession.ts';
import type { DecisionPublisher } from '../nats/decision-publisher.ts';
import { NatsDecisionsStream, type NatsDecisionsStreamOptions } from '../nats/decisions-stream.ts';
import { type Finding, MissingStream } from '../nats/missing-stream.ts';
import type { Announcer } from '../roles/announcer/announcer.ts';
import { StreamEraser } from '../stream/eraser.ts';
import { StreamKeeper } from '../stream/keeper.ts';
import type { OverwritesFile } from '../stream/overwrite-record.ts';
import type { PositionFile } from '../stream/position.ts';
import { StreamMemory } from '../stream/stream-memory.ts';
import type { Wiring } from './wiring.ts';

interface StreamParts extends Pick<NatsDecisionsStreamOptions, 'domain' | 'counts' | 'onGarbage' | 'isDenied'> {
  readonly announcer: Announcer;
  readonly positions: PositionFile;
  readonly overwrites: OverwritesFile;
  readonly departures: () => readonly Departure[];
  readonly isConnected: () => boolean;
}

/** The parts that publish the decisions of a member, and keep the stream of decisions complete. */
export interface WiredStream {
  readonly publisher: DecisionPublisher;
  /** See `StreamEraser.erasedEntries`. */
  readonly erasedEntries: () => number | undefined;
  /** See `MissingStream`. */
  readonly isMissing: () => boolean;
  /** See `Pulled.stream`. */
  readonly known: () => Promise<Pulled['stream']>;
  /** Starts the work, when a voter first serves. It ends when the member begins to leave. */
  readonly start: () => void;
}

export function wireStream(
  wiring: Wiring,
  { announcer, positions, overwrites, departures, isConnected, ...options }: StreamParts,
): WiredStream {
  const { member, nats, store, clock, endings, onFailure, onBroken } = wiring;
  const { member: id } = store.identity;
  const memory = new StreamMemory(positions);
  const onTrouble = (what: string) => member.report(what, runbookOf('stream-refuses'));
  const missing = new MissingStream({ prefix: nats.prefix, memory, clock, isConnected, onTrouble });
  const listeners = { onFailure, onTrouble, onLooked: (finding: Finding) => void missing.note(finding) };
  const stream = new NatsDecisionsStream({ ...nats, ...options, ...listeners, member: id, sightings: memory });
  const lifetime = new Lifetime(clock, onBroken);
  const shared = { store, stream, clock, lifetime };
  const keeper = new StreamKeeper({
    ...shared,
    source: (pull, filter) => member.current.journal(pull, filter),
    read: (name, done) => member.read(name, done),
    get window() {
      return member.current.readWindow;
    },
    positions: memory,
    isHome: () => isHome(id, store.identity.members),
  });
  const eraser = new StreamEraser({
    ...shared,
    overwrites,
    isLeader: () => member.status().takesWrites,
    onUnexplainedGaps: () => keeper.scrubSoon(),
  });
  endings.push(
    followStatus(nats.connection, ({ type }) => {
      if (type !== 'reconnect') return;
      announcer.onReconnect();
      keeper.onReconnect();
      eraser.forget();
    }),
  );
  member.listeners.on('state', ({ state }) => {
    if (state !== 'joining' && state !== 'serving') lifetime.end();
  });
  let lastStored: number | undefined;
  const known = async () =>
    (await memory.recall()) ? { lastSequence: lastStored ?? (await memory.read())?.lastSequence ?? 0 } : null;
  const onStored = (name: string, sequence: number) => {
    lastStored = sequence;
    keeper.onStored(name, sequence);
    eraser.onStored(name, sequence);
  };
  const erasure = async () => {
    const own = await eraser.erasure();
    return own && { ...own, departures: departures() };
  };
  const start = () => {
    endings.push(stream.serve({ onStored, check: (request) => keeper.check(request), erasure }));
    lifetime.run(announcer.run(lifetime));
    lifetime.run(keeper.run());
    lifetime.run(eraser.run());
  };
  const isMissing = () => missing.isMissing;
  return { publisher: stream.publisher, erasedEntries: () => eraser.erasedEntries, isMissing, known, start };
}
