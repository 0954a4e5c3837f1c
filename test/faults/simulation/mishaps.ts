import type { Dice } from './dice.ts';
import type { Host } from './host.ts';
import type { Interception, Match } from './interceptor.ts';
import type { Scene } from './scene.ts';

/** Faults of single members, which last until that member is mended. Unlike those of `Nemesis`, they spare the others. */
export class Mishaps {
  readonly #scene: Scene;
  readonly #dice: Dice;
  /** The bandwidth of a member that has no slow link. */
  readonly #megabitsPerSecond: number;
  readonly #losses = new Map<Host, Interception[]>();
  #fills = 0;

  constructor(scene: Scene, dice: Dice) {
    this.#scene = scene;
    this.#dice = dice;
    this.#megabitsPerSecond = dice.pick([100, 1_000]);
    for (const host of scene.world.hosts) this.mend(host, false);
  }

  /** Lets one member fail in one more way. */
  strike(host: Host): void {
    const { network, hosts, count, trace } = this.#scene.world;
    const dice = this.#dice;
    const { address } = host;
    const loseBothWays = (match: Match) => this.#lose(host, { ...match, from: address }, { ...match, to: address });
    const other = dice.pick(hosts.filter((one) => one !== host)).address;
    const [name, strike] = dice.pick<readonly [string, () => void]>([
      ['death', () => host.vanish()],
      ['crash', () => host.crash()],
      ['crash in the middle of a turn', () => host.crashMidTurn()],
      ['orderly stop', () => host.leave()],
      ['pause', () => host.pause()],
      ['isolation', () => loseBothWays({})],
      ['deaf member', () => this.#lose(host, { to: address })],
      ['mute member', () => this.#lose(host, { from: address })],
      ['one peer out of reach', () => this.#lose(host, { from: address, to: other }, { from: other, to: address })],
      ['lossy link', () => loseBothWays({ when: () => dice.chance(0.5) })],
      ['slow link', () => network.links.limit(address, dice.pick([1, 4]))],
      ['slow disk', () => Object.assign(host.disk, { commitDelayMs: dice.pick([200, 1_000]) })],
      ['clock jump', () => host.jumpClock(dice.between(-2_000, 10_000))],
    ]);
    count(name);
    trace.note(`${host.member} is struck: ${name}`);
    strike();
  }

  /** Ends the faults of one member. */
  mend(host: Host, keepsBandwidth: boolean): void {
    const { network, trace } = this.#scene.world;
    trace.note(`${host.member} is mended${keepsBandwidth ? ', except for its bandwidth' : ''}`);
    for (const loss of this.#losses.get(host)?.splice(0) ?? []) loss.end();
    if (!keepsBandwidth) network.links.limit(host.address, this.#megabitsPerSecond);
    host.disk.commitDelayMs = 0;
    host.life?.endAfter(Number.POSITIVE_INFINITY);
    host.resume();
    host.comeBack();
  }

  /** An operator asks any member for any home. */
  changeHome(): void {
    const { hosts, count, trace } = this.#scene.world;
    const [{ member }, { member: home }] = [this.#dice.pick(hosts), this.#dice.pick(hosts)];
    count('change of members');
    trace.note(`${member} is to make ${home} the home`);
    this.#scene.change(member, { home });
  }

  /** Brings one disturbance upon any member, and lets a little time pass. */
  async disturb(): Promise<void> {
    const host = this.#dice.pick(this.#scene.world.hosts);
    const kind = this.#dice.next();
    if (kind < 0.35) await this.#leaveBehind(host);
    else if (kind < 0.55) await this.#drainDuringAChange();
    else if (kind < 0.65) this.changeHome();
    else this.strike(host);
    await this.#scene.pass(this.#dice.wait(this.#dice.pick([30, 1_000])));
  }

  /** A member misses up to 2 MB, and perhaps a change of members. It may return on a slow link. */
  async #leaveBehind(host: Host): Promise<void> {
    const { network, count, trace } = this.#scene.world;
    count('member far behind');
    host.vanish();
    await this.#scene.pass(500);
    if (this.#dice.chance(0.6)) this.changeHome();
    this.#fills += 1;
    await this.#scene.fill(`missed.${this.#fills}`, 10 + this.#dice.below(60), this.#dice.pick([100, 30_000]));
    if (this.#dice.chance(0.4)) {
      trace.note(`${host.member} is struck: slow link`);
      network.links.limit(host.address, 1);
    }
    host.comeBack();
  }

  /** The home is asked to leave while the members change and a write waits. */
  async #drainDuringAChange(): Promise<void> {
    const { roster, count, options } = this.#scene.world;
    const { home } = roster;
    count('drain during a change');
    this.changeHome();
    await this.#scene.until(() => home.disk.isSealed, 200);
    void this.#scene.beginWrite(home.member, 'drained', `${roster.epoch}`);
    await this.#scene.pass(this.#dice.between(0, 3 * (options.jitterMs + options.wayMs[0])));
    home.leave();
  }

  #lose(host: Host, ...matches: readonly Match[]): void {
    this.#losses.set(host, [...(this.#losses.get(host) ?? []), ...matches.map((match) => this.#scene.lose(match))]);
  }
}
