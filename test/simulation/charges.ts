import type { Host } from './host.ts';
import type { World } from './world.ts';

/** So long who is in charge must stay so. */
const STEADY_MS = 1_000;
/** So long it may take until the right member is in charge. */
const SETTLE_MAX_MS = 20_000;
/** So long members may take until they hold nearly all that the others do. */
const COMPARE_MAX_MS = 60_000;
/** Nobody waits for a home to be replaced if that takes longer. */
const AWAY_MAX_MS = 10_000;

/** Who takes the clients' writes, and whether that is the right member. */
export class Charges {
  readonly #world: World;
  /** Whether a question and its answer take less time than a member is given to answer. */
  readonly #isSteady: boolean;

  constructor(world: World) {
    const { settings, jitterMs, wayMs } = world.options;
    this.#world = world;
    this.#isSteady = settings.chargeSilentMs - settings.probeDelayMs > 2 * (0.2 + jitterMs + Math.max(...wayMs));
  }

  get takers(): string[] {
    return this.#world.hosts.filter(({ takesWrites }) => takesWrites).map(({ member }) => member);
  }

  get isHomeInCharge(): boolean {
    return this.#isInCharge(this.#world.roster.home);
  }

  /**
   * Takes the home from the others again and again, once the faults have stopped. It takes the writes while it is there, and its deputy
   * does while it is not. Only a home that stays away is replaced, and only once.
   */
  async drill(): Promise<void> {
    const { network, hosts, roster, options } = this.#world;
    const { homeAwayMs } = options.settings;
    // A change of members that an operator had asked for may only begin now.
    await this.#expectInCharge(() => roster.home, 'the home');
    await this.#settle();
    await this.#takeAway('is down', {
      go: (home) => home.vanish(),
      comeBack: (home) => home.comeBack(),
    });
    // Clients still reach it.
    await this.#takeAway('hears nobody', {
      go: ({ address }) =>
        network.cut(
          [address],
          hosts.flatMap((host) => (host.address === address ? [] : [host.address])),
        ),
      comeBack: () => network.heal(),
    });
    if (homeAwayMs === 0 || homeAwayMs > AWAY_MAX_MS) return;
    await this.#hideFromDeputy();
    await this.#keepAway();
  }

  get #deputy(): Host {
    const { hosts, roster } = this.#world;
    return hosts.find(({ member }) => member === roster.members[1]) as Host;
  }

  #isInCharge({ member }: Host): boolean {
    const [first, ...others] = this.takers;
    return first === member && others.length === 0;
  }

  /** Takes the home away until its deputy takes the writes. */
  async #takeAway(how: string, { go, comeBack }: Record<'go' | 'comeBack', (home: Host) => void>): Promise<void> {
    const { roster, timeline, options } = this.#world;
    const { homeAwayMs } = options.settings;
    const { home } = roster;
    const deputy = this.#deputy;
    const backMs = timeline.nowMs + homeAwayMs - STEADY_MS;
    go(home);
    await this.#expectInCharge(() => deputy, `the deputy of a home that ${how}`);
    const isInTime = homeAwayMs === 0 || timeline.nowMs < backMs;
    comeBack(home);
    await this.#expectInCharge(() => roster.home, `the home after one ${how}`);
    if (isInTime && roster.home !== home) this.#violated(`${home.member} was replaced although it was back soon`);
  }

  /** Cuts the home off from its deputy only: the others hear both. */
  async #hideFromDeputy(): Promise<void> {
    const { roster, timeline, network } = this.#world;
    await this.#settle();
    const { home, epoch } = roster;
    network.cut([home.address], [this.#deputy.address]);
    await timeline.pass(this.#replacedMs, () => roster.epoch !== epoch);
    network.heal();
    if (roster.epoch !== epoch) this.#violated(`${home.member} was replaced although a majority heard it`);
    await this.#expectInCharge(() => roster.home, 'the home that its deputy hears again');
  }

  async #keepAway(): Promise<void> {
    const { roster, timeline } = this.#world;
    await this.#settle();
    const { home, epoch } = roster;
    const deputy = this.#deputy;
    home.vanish();
    // The members may have much to compare first.
    const endMs = this.#replacedMs + COMPARE_MAX_MS;
    await timeline.pass(endMs, () => roster.home === deputy && this.isHomeInCharge);
    home.comeBack();
    await this.#expectInCharge(() => deputy, 'whoever replaced a home');
    await timeline.pass(this.#replacedMs, () => roster.epoch !== epoch + 1);
    if (roster.epoch !== epoch + 1) {
      this.#violated(`${home.member} stayed away, and there were ${roster.epoch - epoch} changes of members`);
    }
  }

  /** Waits until a change of members that had begun is over. */
  async #settle(): Promise<void> {
    const { roster, timeline } = this.#world;
    await timeline.pass(timeline.nowMs + SETTLE_MAX_MS, () => roster.isSettled && this.isHomeInCharge);
  }

  /** When a home that leaves now has certainly been replaced. */
  get #replacedMs(): number {
    const { timeline, options } = this.#world;
    const { homeAwayMs, peerSilentMs } = options.settings;
    return timeline.nowMs + homeAwayMs + 2 * peerSilentMs;
  }

  async #expectInCharge(member: () => Host, who: string): Promise<void> {
    const { timeline, flag } = this.#world;
    const isAlone = () => this.#isInCharge(member());
    const endMs = timeline.nowMs + SETTLE_MAX_MS;
    while (await timeline.pass(endMs, isAlone)) {
      const isOver = this.#isSteady && (await timeline.pass(timeline.nowMs + STEADY_MS, () => !isAlone()));
      if (!isOver) return;
    }
    const property = 'once faults stop, exactly one takes the writes: the home while it is up';
    flag({ property, register: null, detail: `${who} does not, or not alone: ${this.takers}` });
  }

  #violated(detail: string): void {
    this.#world.flag({ property: 'a home is replaced once, if it stays away', register: null, detail });
  }
}
