import { runbookOf } from '../contract/runbook.ts';
import { BEHIND_MS_MAX, DISK_SILENT_MS } from '../contract/status.ts';
import type { Acceptor } from '../core/acceptor.ts';
import type { MemberContext } from '../core/context.ts';
import type { InCharge } from '../core/in-charge.ts';
import type { CatchUp } from '../follow/catch-up.ts';
import type { MemberId } from '../protocol/ballot.ts';
import type { Peers } from './peers.ts';

export interface MissingHomeParts {
  readonly peers: Pick<Peers, 'hears' | 'trusts'>;
  readonly inCharge: Pick<InCharge, 'standsInMs' | 'missesHome'>;
  readonly acceptor: Pick<Acceptor, 'savingMs'>;
  readonly catchUp: Pick<CatchUp, 'behindMs' | 'hurry'>;
}

/**
 * Replaces a home that stays away. Its stand-in becomes the home, so that writes take one round trip again. The other
 * members have to miss the home too.
 */
export class MissingHome {
  readonly #context: MemberContext;
  readonly #parts: MissingHomeParts;
  readonly #takePlace: () => boolean;
  #stopAsking: () => void = () => undefined;

  /** @param takePlace begins the change that makes this member the home. Returns false if that is not possible now. */
  constructor(context: MemberContext, parts: MissingHomeParts, takePlace: () => boolean) {
    this.#context = context;
    this.#parts = parts;
    this.#takePlace = takePlace;
    parts.inCharge.missesHome = () => this.#missesHome();
  }

  stop(): void {
    this.#stopAsking();
  }

  /** Asks the others whether they miss the home too, once it is time to replace it. Called with every heartbeat. */
  look(): void {
    const { transport, credentials, rules, members } = this.#context;
    this.#stopAsking();
    // Rounds with both phases have to be compared one by one. That is cheapest while they are still in memory.
    if (this.#context.settings.homeAwayMs > 0 && this.#isHomeSilent) this.#parts.catchUp.hurry();
    if (!this.#mustReplace) return;
    const missing = new Set<MemberId>();
    // To a stand-in ahead of it, a member answers whether the home is there.
    this.#stopAsking = transport.ask({ type: 'probe', sender: credentials() }, (answer) => {
      if (answer.type !== 'charge' || !this.#parts.peers.trusts(answer.sender)) return;
      if (!answer.lookedAfter) missing.add(answer.sender.member);
      if (!this.#mustReplace || !this.#missesHome()) return;
      if (rules.mayReplaceHome(1 + missing.size, members)) this.#replace();
    });
  }

  get #home(): MemberId {
    return this.#context.store.identity.members[0] as MemberId;
  }

  get #isHomeSilent(): boolean {
    return this.#home !== this.#context.self && !this.#parts.peers.hears(this.#home);
  }

  get #mustReplace(): boolean {
    const { rules, settings } = this.#context;
    return rules.mustReplaceHome(this.#parts.inCharge.standsInMs, settings.homeAwayMs);
  }

  /** Returns whether this member does not hear the home, and could change epochs without delaying writes for long. */
  #missesHome(): boolean {
    const { acceptor, catchUp } = this.#parts;
    if (!this.#isHomeSilent) return false;
    catchUp.hurry();
    return acceptor.savingMs < DISK_SILENT_MS && (catchUp.behindMs ?? Number.POSITIVE_INFINITY) <= BEHIND_MS_MAX;
  }

  #replace(): void {
    const seconds = Math.round(this.#parts.inCharge.standsInMs / 1_000);
    if (!this.#takePlace()) return;
    const what = `The home, ${this.#home}, has been away for ${seconds} s, so this member becomes the home.`;
    this.#context.emit({ type: 'trouble', what, runbook: runbookOf('peer-down') });
  }
}
