import { runbookOf } from '../../contract/runbook.ts';
import type { Announcer } from '../../core/announcer/announcer.ts';
import type { DecisionPublisher } from '../../nats/decision-publisher.ts';
import { NatsDecisionsStream, type NatsDecisionsStreamOptions } from '../../nats/decisions-stream.ts';
import { followStatus } from '../../nats-libraries/connection-status.ts';
import { isHome } from '../../protocol/round-zero.ts';
import { StreamEraser } from '../../stream/eraser.ts';
import { StreamKeeper } from '../../stream/keeper.ts';
import type { PositionFile } from '../../stream/position.ts';
import { StreamMemory } from '../../stream/stream-memory.ts';
import { Lifetime } from '../../timing/lifetime.ts';
import type { Wiring } from './wiring.ts';

interface StreamParts extends Pick<NatsDecisionsStreamOptions, 'domain' | 'counts' | 'onGarbage' | 'isDenied'> {
  readonly announcer: Announcer;
  readonly positions: PositionFile;
}

/** The parts that publish the decisions of a member, and keep the stream of decisions complete. */
export interface WiredStream {
  readonly publisher: DecisionPublisher;
  /** See `StreamEraser.erasedEntries`. */
  readonly erasedEntries: () => number | undefined;
  /** Starts the work, when a voter first serves. It ends when the member begins to leave. */
  readonly start: () => void;
}

export function wireStream(wiring: Wiring, { announcer, positions, ...options }: StreamParts): WiredStream {
  const { member, nats, store, clock, endings, onFailure, onBroken } = wiring;
  const { member: id } = store.identity;
  const memory = new StreamMemory(positions);
  const onTrouble = (what: string) => member.report(what, runbookOf('stream-refuses'));
  const stream = new NatsDecisionsStream({ ...nats, ...options, member: id, sightings: memory, onFailure, onTrouble });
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
    isInCharge: () => member.status().takesWrites,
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
  const onStored = (name: string, sequence: number) => {
    keeper.onStored(name, sequence);
    eraser.onStored(name, sequence);
  };
  const start = () => {
    endings.push(
      stream.serve({ onStored, check: (request) => keeper.check(request), erasure: () => eraser.erasure() }),
    );
    lifetime.run(announcer.run(lifetime));
    lifetime.run(keeper.run());
    lifetime.run(eraser.run());
  };
  return { publisher: stream.publisher, erasedEntries: () => eraser.erasedEntries, start };
}
