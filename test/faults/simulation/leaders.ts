import type { Host } from './host.ts';
import type { World } from './world.ts';

/** So long who is the leader must stay so. */
const STEADY_MS = 1_000;
/** So long it may take until the right member is the leader. */
const SETTLE_MAX_MS = 20_000;
/** So long members may take until they hold nearly all that the others do. */
const COMPARE_MAX_MS = 60_000;

/** Who takes the clients' writes, and whether that is the right member. */
export class Leaders {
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

  get isHomeLeader(): boolean {
    return this.#isLeader(this.#world.roster.home);
  }

  /**
   * Takes the home from the others again and again, once the faults have stopped. It takes the writes while it is there, and its deputy
   * does while it is not. Each regains one round trip, without a change of members.
   */
  async drill(): Promise<void> {
    const { network, hosts, roster, options } = this.#world;
    const { homeAwayMs } = options.settings;
    // A change of members that an operator had asked for may only begin now.
    await this.#expectLeader(() => roster.home, 'the home');
    await this.#settle();
    await this.#takeAway('is down', {
      go: (home) => home.vanish(),
      comeBack: (home) => home.comeBack(),
    });
    // Clients still reach it. It lacks a permission, which NATS reports.
    network.denied.add(roster.home.address);
    await this.#takeAway('hears nobody', {
      go: ({ address }) =>
        network.cut(
          [address],
          hosts.flatMap((host) => (host.address === address ? [] : [host.address])),
        ),
      comeBack: () => network.heal(),
    });
    network.denied.clear();
    if (homeAwayMs > 0) await this.#keepAway();
  }

  get #deputy(): Host {
    const { hosts, roster } = this.#world;
    return hosts.find(({ member }) => member === roster.members[1]) as Host;
  }

  #isLeader({ member }: Host): boolean {
    const [first, ...others] = this.takers;
    return first === member && others.length === 0;
  }

  /** Takes the home away until its deputy takes the writes. */
  async #takeAway(how: string, { go, comeBack }: Record<'go' | 'comeBack', (home: Host) => void>): Promise<void> {
    const { roster } = this.#world;
    const { home } = roster;
    const deputy = this.#deputy;
    go(home);
    await this.#expectLeader(() => deputy, `the deputy of a home that ${how}`);
    comeBack(home);
    await this.#expectLeader(() => roster.home, `the home after one ${how}`);
  }

  /** Keeps the home away until its deputy writes in one round trip, and then waits until the home does so again. */
  async #keepAway(): Promise<void> {
    const { roster, timeline, options } = this.#world;
    await this.#settle();
    const { home, epoch } = roster;
    const deputy = this.#deputy;
    home.vanish();
    // The members may have much to compare first.
    const raiseMs = options.settings.homeAwayMs + COMPARE_MAX_MS;
    if (!(await timeline.pass(timeline.nowMs + raiseMs, () => deputy.writesInOneRoundTrip))) {
      this.#violated(`${deputy.member} does not, although ${home.member} stays away`);
    }
    home.comeBack();
    await this.#expectLeader(() => home, 'a home that has returned');
    if (!(await timeline.pass(timeline.nowMs + raiseMs, () => home.writesInOneRoundTrip))) {
      this.#violated(`${home.member} does not after its return`);
    }
    if (roster.epoch !== epoch) this.#violated(`the members changed ${roster.epoch - epoch} times for it`);
  }

  /** Waits until a change of members that had begun is over. */
  async #settle(): Promise<void> {
    const { roster, timeline } = this.#world;
    await timeline.pass(timeline.nowMs + SETTLE_MAX_MS, () => roster.isSettled && this.isHomeLeader);
  }

  async #expectLeader(member: () => Host, who: string): Promise<void> {
    const { timeline, flag } = this.#world;
    const isAlone = () => this.#isLeader(member());
    const endMs = timeline.nowMs + SETTLE_MAX_MS;
    while (await timeline.pass(endMs, isAlone)) {
      const isOver = this.#isSteady && (await timeline.pass(timeline.nowMs + STEADY_MS, () => !isAlone()));
      if (!isOver) return;
    }
    const property = 'once faults stop, exactly one takes the writes: the home while it is up';
    flag({ property, register: null, detail: `${who} does not, or not alone: ${this.takers}` });
  }

  #violated(detail: string): void {
    this.#world.flag({ property: 'the leader regains one round trip', register: null, detail });
  }
}
