import { runbookOf } from '../common/contract/runbook.ts';
import type { MemberState } from '../common/events.ts';
import { NO_EPOCH } from '../protocol/epochs.ts';
import type { SlowHome } from './cluster/leadership/slow-home.ts';
import type { Peers } from './cluster/peers.ts';
import { type Health, healthOf } from './observe/health.ts';
import type { MemberContext } from './roles/context.ts';

const OUTLIVED =
  'This observer hears none of its members, and another cluster serves on its prefix, so it takes no requests until it hears one of them. If the members were restored, its store may have decisions that they lack: back it up, and only then give it a new store.';

const LACKS_RULES =
  'This observer takes no requests until it has the rules of retirement from a majority of the members: its store may have values that were retired while it was down. Start the members, or check its connection.';

/** Gathers what `healthOf` needs to say whether this member can serve. */
export class Readiness {
  readonly #context: MemberContext;
  readonly #peers: Peers;
  readonly #prefix: { readonly clash: string | null };
  readonly #slowHome: Pick<SlowHome, 'lag'>;
  /** Whether another cluster has taken the place of this observer's members, as after a restore. */
  #isOutlived = false;
  #lacksRules: boolean;

  constructor(
    context: MemberContext,
    peers: Peers,
    prefix: { readonly clash: string | null },
    slowHome: Pick<SlowHome, 'lag'>,
    before?: Readiness,
  ) {
    this.#lacksRules = before?.lacksRules ?? context.isObserver;
    this.#slowHome = slowHome;
    this.#context = context;
    this.#peers = peers;
    this.#prefix = prefix;
  }

  get state(): MemberState {
    const { store, life, credentials } = this.#context;
    // The store is in the next epoch a moment before another `Member` replaces this one, and begins to join it.
    return life.state === 'serving' && store.identity.epoch !== credentials().epoch ? 'joining' : life.state;
  }

  /** Whether this member and the ones that answer it are a majority. A process without a vote does not count itself. */
  get hasQuorum(): boolean {
    const { rules, members } = this.#context;
    return rules.mayTakeWrites(this.#ownVotes + this.#peers.countMutual(), members);
  }

  /** Whether it is an observer that has not taken the rules of retirement since its process started. */
  get lacksRules(): boolean {
    return this.#lacksRules;
  }

  get #ownVotes(): number {
    return this.#context.store.identity.epoch === NO_EPOCH ? 0 : 1;
  }

  /** @param isConnected matters only to probes: without NATS, nothing else reaches the member. */
  health(isConnected = true): Health {
    const { disk } = this.#context;
    const itself = this.#ownVotes;
    const heard = itself + this.#peers.countMutual();
    return healthOf({
      isConnected,
      state: this.state,
      clash: this.#prefix.clash,
      savingMs: disk.waitingMs,
      heard,
      // An observer asks one member for registers that it does not know.
      hearsEnough: itself === 0 ? heard > 0 : this.hasQuorum,
      members: itself + this.#peers.count(() => true),
      hasRules: this.#context.isObserver ? !this.#lacksRules : undefined,
    });
  }

  /** The names of the checks that fail. */
  get failing(): string[] {
    return this.health().ready.flatMap(({ name, isOk }) => (isOk ? [] : name));
  }

  /**
   * Whether it should keep the requests of clients. Answers can be missing merely because a link is slow, which must not
   * move the writes. So a voter that hears a majority keeps them, unless NATS has said that it denies its messages.
   * A home that is much slower than the others leaves them too, since round 0 waits for it. It still votes, and stays
   * ready.
   */
  get canServe(): boolean {
    const { self, store, rules, disk } = this.#context;
    if (this.isLagging || (disk.speed.isOutpaced && rules.isHome(self, store.identity.members))) return false;
    const mayBeSlow = () =>
      this.#ownVotes > 0 && this.#peers.hearsMajority && this.#context.transport.isDenied !== true;
    return this.failing.every((check) => check === 'quorum' && mayBeSlow());
  }

  /** Whether it is a home that has stepped aside for its CPU, its event loop or its link. */
  get isLagging(): boolean {
    return this.#slowHome.lag !== undefined;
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

  /**
   * Keeps an observer from serving until it has the rules of retirement.
   * @param takeRules calls back once the store has them.
   */
  awaitRules(takeRules: (onDone: () => void) => void): void {
    const { lifetime, settings, emit } = this.#context;
    if (!this.#lacksRules) return;
    const cancelReport = lifetime.after(settings.peerSilentMs, () =>
      emit({ type: 'trouble', what: LACKS_RULES, runbook: runbookOf('roster') }),
    );
    takeRules(() => {
      this.#lacksRules = false;
      cancelReport();
    });
  }

  /**
   * Lets an observer leave its reads to the members that it hears, while it cannot serve. If another cluster has taken
   * their place, it leaves the reads for good, because that cluster may decide its registers differently. For voters see
   * `Leadership`. Without the rules it takes no reads at all.
   */
  watchAsObserver(): void {
    const { lifetime, settings, withdraw, emit } = this.#context;
    const hearsMember = this.#peers.countHeard() > 1;
    const wasOutlived = this.#isOutlived;
    this.#isOutlived = !hearsMember && (wasOutlived || this.#prefix.clash !== null);
    if (this.#isOutlived && !wasOutlived) emit({ type: 'trouble', what: OUTLIVED, runbook: runbookOf('old-observer') });
    withdraw?.(this.#lacksRules || this.#isOutlived || (hearsMember && !this.canServe));
    lifetime.after(settings.probeDelayMs, () => this.watchAsObserver());
  }
}
