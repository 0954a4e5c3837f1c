import { runbookOf } from '../../common/contract/runbook.ts';
import { RecentNames } from '../../common/recent-names.ts';
import type { Lifetime } from '../../common/timing/lifetime.ts';
import type { MemberId } from '../../protocol/ballot.ts';
import { isTooOld } from '../../protocol/capabilities.ts';
import { NO_EPOCH } from '../../protocol/epochs.ts';
import type {
  AdmissionResult as Admitted,
  Credentials,
  Foreign,
  Heartbeat,
  PeerRecord,
  Refusal,
} from '../../protocol/membership.ts';
import type { MemberContext } from '../roles/context.ts';
import type { KnownPeers, Peer } from './known-peers.ts';

/** Undefined if the process is accepted. */
type Objection = Refusal | 'earlier-epoch' | 'no-answer' | undefined;

/**
 * Decides whether to accept the messages of each process that sends a heartbeat. It saves the record of a peer
 * before anything that the peer says counts.
 */
export class Admission {
  readonly #context: MemberContext;
  readonly #peers: KnownPeers;
  readonly #lifetime: Lifetime;
  readonly #onMet: () => void;
  readonly #told = new RecentNames();
  #last: Promise<unknown> = Promise.resolve();

  /**
   * @param lifetime after its end nobody is admitted, because the store must not be written to any more.
   * @param onMet called for each process that this member meets for the first time.
   */
  constructor(context: MemberContext, peers: KnownPeers, lifetime: Lifetime, onMet: () => void) {
    this.#context = context;
    this.#peers = peers;
    this.#lifetime = lifetime;
    this.#onMet = onMet;
  }

  /** Returns why a process belongs to another cluster, or undefined if nothing shows that it does. */
  foreign(heartbeat: Heartbeat): Foreign | undefined {
    const { rules, store } = this.#context;
    const { cluster, members, member, storeId, epoch } = store.identity;
    const own = { member, storeId, enrolled: store.enrolled };
    return rules.foreignTo({ cluster, members, epoch, own, peers: this.#peers.stores() }, heartbeat);
  }

  /** Decides on one heartbeat at a time. The decision is on disk before the next heartbeat is considered. */
  consider(sender: Credentials, heartbeat: Heartbeat): Promise<Objection> {
    const considered = this.#last.then(async () => {
      const { credentials } = heartbeat;
      const refusal = isTooOld(credentials.session) ? this.#ignoreTooOld(credentials) : await this.#admit(heartbeat);
      // Record the current commit count, so that a copy of the store with fewer commits is refused. The heartbeat itself
      // has only the count at the start of the process.
      if (refusal === undefined) this.#peers.noteSender(sender);
      return refusal;
    });
    this.#last = considered;
    return considered;
  }

  async #admit(heartbeat: Heartbeat): Promise<Objection> {
    const { rules, store } = this.#context;
    const { member, session, epoch } = heartbeat.credentials;
    // Stores without a vote share `NO_EPOCH`, but not their lists of members. They neither admit nor refuse anybody.
    if (this.#lifetime.hasEnded || store.identity.epoch === NO_EPOCH) return 'no-answer';
    const peer = this.#peers.get(member);
    if (!rules.isOfEpoch(store.identity.epoch, heartbeat.credentials)) {
      return epoch > store.identity.epoch ? 'no-answer' : this.#judgeEarlier(peer, heartbeat);
    }
    const admission = this.#judge(peer, heartbeat);
    if (!admission.admitted || peer === undefined) {
      const refusal = admission.admitted ? 'second-process' : admission.refusal;
      this.#reportRefused(heartbeat.credentials, refusal);
      return refusal;
    }
    const { record } = admission;
    const isNew = peer.heardMs === undefined || peer.record?.session !== session;
    try {
      if (peer.record?.session !== session || peer.record.enrolled !== record.enrolled) {
        await this.#remember(member, peer, record);
      }
      if (heartbeat.enrolled) await this.#meetIntroduced(heartbeat);
    } catch (error) {
      this.#context.fail(error);
      return 'no-answer';
    }
    this.#peers.heard(member, peer);
    if (!isNew) return undefined;
    this.#peers.clearDoubt(member, peer);
    this.#onMet();
    return undefined;
  }

  async #remember(member: MemberId, peer: Peer, record: PeerRecord): Promise<void> {
    // A new store of this peer does not know which members the previous store had welcomed.
    if (peer.record !== undefined && peer.record.storeId !== record.storeId) peer.welcomed = false;
    await this.#context.store.savePeer(member, record);
    if (!this.#context.store.enrolled) this.#context.reach?.('enrolling: peer saved');
    // More messages of the same process may have arrived while its record was being saved.
    const heard = peer.record?.session === record.session ? peer.record.commits : 0;
    peer.record = { ...record, commits: Math.max(record.commits, heard) };
  }

  /** Saves records of members that this one has not met, with the stores by which a peer knows them. */
  async #meetIntroduced({ remembers }: Heartbeat): Promise<void> {
    for (const store of remembers) {
      const peer = this.#peers.get(store.member);
      const record = this.#context.rules.introduce(peer?.record, store);
      if (peer === undefined || record === undefined || this.#lifetime.hasEnded) continue;
      await this.#remember(store.member, peer, record);
    }
  }

  #judge(peer: Peer | undefined, heartbeat: Heartbeat): Admitted {
    const foreign = this.foreign(heartbeat);
    if (foreign === 'other-stores') return { admitted: false, refusal: foreign };
    return this.#context.rules.admit(this.#context.store.identity, peer?.record, heartbeat);
  }

  /** Refuses an old copy of a store that may vote in this epoch already: it would enter the epoch without its votes. */
  #judgeEarlier(peer: Peer | undefined, heartbeat: Heartbeat): Refusal | 'earlier-epoch' {
    const record = peer?.record;
    if (record === undefined || record.storeId !== heartbeat.credentials.storeId) return 'earlier-epoch';
    const { rules, store } = this.#context;
    // The heartbeat lists the members of the earlier epoch, so that list is not compared.
    const admission = rules.admit(store.identity, record, { ...heartbeat, members: store.identity.members });
    return admission.admitted ? 'earlier-epoch' : admission.refusal;
  }

  /** Reports a process once. It gets no refusal, because its release could not decode a new reason. */
  #ignoreTooOld({ member, session }: Credentials): 'no-answer' {
    const what = `Member ${member} runs a release that is too old, so this member ignores it: stop all members and observers that run a release before 0.10.0, then start them with this one.`;
    if (this.#told.add(session)) this.#context.emit({ type: 'trouble', what, runbook: runbookOf('other-version') });
    return 'no-answer';
  }

  /** Reports a refused process once, however often it sends a heartbeat. */
  #reportRefused({ member, session }: Credentials, refusal: Refusal): void {
    if (this.#told.add(`${session} ${refusal}`)) this.#context.emit({ type: 'peer-refused', member, refusal });
  }
}
