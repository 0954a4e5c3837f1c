import type { Follows } from '../../../common/ports.ts';
import { OpenRequests } from '../../../common/timing/open-requests.ts';
import type { MemberId } from '../../../protocol/ballot.ts';
import type { JournalBefore } from '../../../protocol/epochs.ts';
import type { Credentials } from '../../../protocol/membership.ts';
import type { CatchUp } from '../../follow/catch-up.ts';
import type { Acceptor } from '../../roles/acceptor/acceptor.ts';
import { askPeers } from '../../roles/ask-peers.ts';
import type { MemberContext } from '../../roles/context.ts';
import type { Peers } from '../peers.ts';

/** A member that has sealed its store, and how far it had followed the others. */
export interface Sealed extends JournalBefore {
  readonly follows: readonly Follows[];
}

export interface SealsParts {
  readonly peers: Pick<Peers, 'trusts'>;
  readonly acceptor: Pick<Acceptor, 'seal'>;
  readonly catchUp: Pick<CatchUp, 'follows'>;
}

/** Once the seals are enough, slower members have this much time to add theirs. */
const GRACE_MS = 100;
/** The number of latest requests whose answers are still listened for. A slow link delivers them late. */
const REQUESTS_MAX = 8;

/** Collects the seals of the members for one attempt to end an epoch. A member's latest report counts. */
export class Seals {
  readonly #context: MemberContext;
  readonly #parts: SealsParts;
  readonly #sealed = new Map<MemberId, Sealed>();
  readonly #requests = new OpenRequests(REQUESTS_MAX);

  constructor(context: MemberContext, parts: SealsParts) {
    this.#context = context;
    this.#parts = parts;
  }

  get all(): readonly Sealed[] {
    return [...this.#sealed.values()];
  }

  /** The members that have not answered. */
  get missing(): readonly MemberId[] {
    return this.#context.store.identity.members.filter((member) => !this.#sealed.has(member));
  }

  /**
   * Seals this member's store, and asks the others to seal theirs. Resolves when all have answered, shortly after
   * enough have, or after a phase timeout.
   */
  async ask(isEnough: (sealed: readonly Sealed[]) => boolean): Promise<void> {
    const { transport, clock, timeouts, credentials, store, members } = this.#context;
    const { acceptor, catchUp, peers } = this.#parts;
    const epoch = store.identity.epoch + 1;
    await acceptor.seal();
    this.#note(credentials(), catchUp.follows);
    if (members === 1) return;
    await new Promise<void>((resolve) => {
      const answered = new Set<MemberId>();
      let timer = clock.setTimeout(resolve, timeouts.phaseMs);
      const stop = askPeers(transport, peers, { type: 'seal', sender: credentials(), epoch }, (answer) => {
        this.#note(answer.sender, answer.follows);
        answered.add(answer.sender.member);
        const isAll = 1 + answered.size === members;
        if (!isAll && !isEnough(this.all)) return;
        clock.clearTimeout(timer);
        timer = clock.setTimeout(resolve, isAll ? 0 : GRACE_MS);
      });
      this.#requests.add(stop);
    });
  }

  /** Stops listening for answers. */
  stop(): void {
    this.#requests.clear();
  }

  #note({ member, storeId, commits }: Credentials, follows: readonly Follows[]): void {
    this.#sealed.set(member, { member, storeId, commit: commits, follows });
  }
}
