import type { MemberContext } from '../core/context.ts';
import type { MemberState } from '../events.ts';
import type { Peers } from '../members/peers.ts';
import { type Health, healthOf } from '../observe/health.ts';
import { NO_EPOCH } from '../protocol/epochs.ts';

/** Gathers what `healthOf` needs to say whether this member can serve. */
export class Readiness {
  readonly #context: MemberContext;
  readonly #peers: Peers;
  readonly #prefix: { readonly clash: string | null };

  constructor(context: MemberContext, peers: Peers, prefix: { readonly clash: string | null }) {
    this.#context = context;
    this.#peers = peers;
    this.#prefix = prefix;
  }

  get state(): MemberState {
    const { store, life, credentials } = this.#context;
    // The store is in the next epoch a moment before another `Member` replaces this one, and begins to join it.
    return life.state === 'serving' && store.identity.epoch !== credentials().epoch ? 'joining' : life.state;
  }

  /** @param isConnected matters only to probes: without NATS, nothing else reaches the member. */
  health(isConnected = true): Health {
    const { store, disk } = this.#context;
    const { epoch } = store.identity;
    const itself = epoch === NO_EPOCH ? 0 : 1;
    const heard = itself + this.#peers.countHeard() - 1;
    return healthOf({
      isConnected,
      state: this.state,
      clash: this.#prefix.clash,
      savingMs: disk.waitingMs,
      heard,
      // An observer asks one member for registers that it does not know.
      hearsEnough: epoch === NO_EPOCH ? heard > 0 : this.#peers.hearsMajority,
      members: itself + this.#peers.count(() => true),
    });
  }

  /** The names of the checks that fail. */
  get failing(): string[] {
    return this.health().ready.flatMap(({ name, isOk }) => (isOk ? [] : name));
  }

  get canServe(): boolean {
    return this.failing.length === 0;
  }

  /** Whether its hung disk keeps it from talking to a member that has moved on, and so from asking who serves. */
  get isStranded(): boolean {
    const { clock, settings } = this.#context;
    return clock.now() - this.#peers.overtakenMs < settings.peerSilentMs && this.failing.includes('disk');
  }

  /** Lets a member give up the subscriptions of its last epoch, while its hung disk keeps it from joining the next. */
  watchWhileJoining(): void {
    const { life, lifetime, settings, withdraw } = this.#context;
    lifetime.after(settings.probeDelayMs, () => {
      if (life.state !== 'joining') return;
      withdraw?.(this.isStranded);
      this.watchWhileJoining();
    });
  }

  /** Lets an observer leave its reads to the members that it hears, while it cannot serve. For voters see `InCharge`. */
  watchAsObserver(): void {
    const { lifetime, settings, withdraw } = this.#context;
    withdraw?.(!this.canServe && this.#peers.countHeard() > 1);
    lifetime.after(settings.probeDelayMs, () => this.watchAsObserver());
  }
}
