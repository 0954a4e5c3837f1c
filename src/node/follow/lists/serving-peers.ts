import type { Presence, Store } from '../../../common/ports.ts';
import type { Lifetime } from '../../../common/timing/lifetime.ts';
import type { MemberId } from '../../../protocol/ballot.ts';
import type { Replica } from '../../../protocol/epochs.ts';

interface ServingContext {
  readonly store: Pick<Store, 'peers' | 'savePeer'>;
  readonly lifetime: Pick<Lifetime, 'run'>;
}

/**
 * The processes whose journals count for the lists of an observer. An observer admits nobody, so it relies on the
 * members: a process announces that it serves only after a majority has admitted it.
 *
 * Members that were set back together admit each other, and use the numbers of their lost commits again. So a position
 * from an earlier process holds only up to the commit at which the present one started.
 */
export class ServingPeers {
  readonly #context: ServingContext;
  readonly #onNewProcess: (replica: Replica, sharedCommits: number) => void;
  readonly #sessions = new Map<MemberId, string>();

  /** @param onNewProcess receives the most commits that a process can share with earlier ones on the same store. */
  constructor(context: ServingContext, onNewProcess: (replica: Replica, sharedCommits: number) => void) {
    this.#context = context;
    this.#onNewProcess = onNewProcess;
  }

  /** Returns the process that serves for a member. Undefined until one has announced that. */
  sessionOf(member: MemberId): string | undefined {
    return this.#sessions.get(member);
  }

  hear({ sender, heartbeat, stage }: Presence): void {
    const { store, lifetime } = this.#context;
    const { member, storeId, incarnation, session, commits } = sender;
    const record = store.peers.get(member);
    if (stage !== 'serving' || record?.storeId !== storeId) return;
    this.#sessions.set(member, session);
    if (record.session === session) return;
    // A stored record may have no session. Then its position may be one of this very process.
    this.#onNewProcess({ member, storeId }, record.session === '' ? commits : heartbeat.credentials.commits);
    lifetime.run(store.savePeer(member, { ...record, incarnation, session, commits }));
  }
}
