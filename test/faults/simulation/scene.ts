import { SteadyDice } from '../../../page/simulated/steady-dice.ts';
import { DEFAULT_SETTINGS } from '../../../src/common/settings.ts';
import type { MembershipChange } from '../../../src/protocol/epochs.ts';
import { audit, expectNoLag, expectRecovery } from './aftermath.ts';
import { type Assembled, assemble } from './assemble.ts';
import { Client } from './client.ts';
import type { Dice } from './dice.ts';
import { checkHistory } from './history/check.ts';
import type { Listing, Rule, WriteCall } from './history/history.ts';
import { Host } from './host.ts';
import type { Interception, Match } from './interceptor.ts';
import { Leaders } from './leaders.ts';
import { Lister } from './lister.ts';
import { MajorityChecker } from './majority.ts';
import { NO_FAULTS, type Options } from './options.ts';
import { retire } from './retirement/operator.ts';
import { type Run, runOf } from './simulate.ts';
import { Timeline } from './timeline.ts';
import { Votes } from './votes.ts';
import type { SeededBug } from './world.ts';

/**
 * A script for a cluster without random faults. To add one, write a function in `scenarios/`, and name it as the
 * `scenario` of a seeded bug:
 *
 *     export const readOfALoneVote: Scenario = async (scene) => {
 *       await scene.start();
 *       scene.lose({ from: 'n1', kind: ['fast-accept', 'prepare'] });
 *       await scene.write('n1', 'a', 'x');
 *       await scene.read('n1', 'a');
 *     };
 *
 * A script asserts nothing: all checkers watch it. Afterwards its faults are mended, and the cluster must recover, catch up
 * and pass the audit. The test plays it twice: with the mistake a checker must object, and without it none may. So no step
 * throws if the cluster takes another course. `npm run simulate -- --controls <part of the name> --trace` shows a run.
 */
export type Scenario = (scene: Scene) => Promise<void>;

/** The longest that a step waits for something that does not happen. */
const STEP_MAX_MS = 10_000;
const FILLED_AT_ONCE = 10;

/** Three members that are about a millisecond apart. Nothing happens by itself when the home is away. */
export const QUIET: Omit<Options, 'seed'> = {
  ...{ members: 3, jitterMs: 2, wayMs: [0, 0], lateMaxMs: 0, payloadBytesMax: 1_048_576 },
  ...{ clients: 0, operations: 0, registers: 0, hotRegisters: 0, readShare: 0, listers: 0, pauseMaxMs: 0 },
  faults: NO_FAULTS,
  strangers: { isNamesake: false, members: [], isFounded: false },
  settings: { ...DEFAULT_SETTINGS, homeAwayMs: 0 },
};

/**
 * Plays a scenario, and checks all of it.
 * @param dice by default they draw nothing extreme, so that the seed only varies the timing a little.
 */
export async function play(
  scenario: Scenario,
  world: Partial<Options> = {},
  mistake: SeededBug = {},
  dice: Dice = new SteadyDice(world.seed ?? 1),
): Promise<Run> {
  const options = { ...QUIET, seed: 1, ...world };
  const assembled = assemble({ options, mistake, timeline: new Timeline(), dice });
  const { violations, calls, publications } = assembled;
  const scene = new Scene(assembled, dice.fork());
  await scenario(scene);
  scene.mend();
  if (violations.length === 0) await expectRecovery(assembled, new Leaders(assembled.world), () => 0);
  if (violations.length === 0) await expectNoLag(assembled);
  if (violations.length === 0) await audit(assembled, dice);
  const retirements = assembled.world.rulesChecker.requests;
  for (const violation of checkHistory({ calls, publications, listings: scene.listings, retirements }))
    assembled.world.flag(violation);
  return runOf(assembled, 1);
}

/** The steps of a scenario. Those that return a promise let time pass. The others take effect at once. */
export class Scene {
  readonly world: Assembled['world'];
  readonly listings: Listing[] = [];
  readonly #assembled: Assembled;
  readonly #dice: Dice;
  readonly #client: Client;
  readonly #checker: MajorityChecker;

  constructor(assembled: Assembled, dice: Dice) {
    this.world = assembled.world;
    this.#assembled = assembled;
    this.#dice = dice;
    this.#client = new Client(this.world, 'c1', dice.fork());
    this.#checker = new MajorityChecker(this.world, assembled.calls, dice.fork(), (listing) =>
      this.listings.push(listing),
    );
  }

  /** Returns the machine of a member, to crash, pause or stop it, or to get at its disk. */
  host(member: string): Host {
    const host = this.world.hosts.find((one) => one.member === member);
    if (host === undefined) throw new Error(`There is no member ${member}.`);
    return host;
  }

  /** Starts all members, and waits until they serve and have compared their journals. */
  async start(): Promise<void> {
    for (const host of this.world.hosts) host.start();
    await this.until(() => this.world.hosts.every(({ state }) => state === 'serving'));
    await this.pass(1_100);
  }

  async pass(forMs: number): Promise<void> {
    await this.world.timeline.pass(this.world.timeline.nowMs + forMs);
  }

  async until(isDone: () => boolean, maxMs = STEP_MAX_MS): Promise<void> {
    await this.world.timeline.pass(this.world.timeline.nowMs + maxMs, isDone);
  }

  /** Waits until an interception has matched a message. */
  untilMatched(interception: Interception): Promise<void> {
    return this.until(() => interception.count > 0);
  }

  /** Waits until some members serve in an epoch. */
  untilEpoch(epoch: number, ...members: readonly string[]): Promise<void> {
    const isThere = ({ life, state }: Host) => life?.announcedEpoch === epoch && state === 'serving';
    return this.until(() => members.every((member) => isThere(this.host(member))));
  }

  /** Sends a write to a member, whether or not it is the leader. */
  beginWrite(member: string, register: string, value: string, opId = value): Promise<WriteCall> {
    return this.#client.write(this.host(member), register, { opId, value }, this.#patienceMs);
  }

  beginRead(member: string, register: string): Promise<unknown> {
    return this.#client.read(this.host(member), register, this.#patienceMs);
  }

  /** Waits until calls have an outcome, which may be `unknown`. */
  async finish(...calls: readonly Promise<unknown>[]): Promise<void> {
    let isDone = false;
    void Promise.all(calls).then(() => {
      isDone = true;
    });
    await this.until(() => isDone);
  }

  write(member: string, register: string, value: string, opId = value): Promise<void> {
    return this.finish(this.beginWrite(member, register, value, opId));
  }

  /** Writes, and waits until the last round is over too, so that the next write does not join it. */
  async writeAndGiveUp(member: string, register: string, value: string): Promise<void> {
    const { phaseTimeoutMs, backoffMaxMs } = this.world.options.settings;
    await this.write(member, register, value);
    await this.pass(phaseTimeoutMs + backoffMaxMs);
  }

  /** Writes registers whose values have some number of bytes, a few at a time. Ends early if nobody takes writes. */
  async fill(prefix: string, registers: number, bytes: number): Promise<void> {
    const taker = () => this.world.hosts.find(({ takesWrites }) => takesWrites)?.member;
    const value = 'v'.repeat(bytes);
    const endMs = this.world.timeline.nowMs + STEP_MAX_MS;
    for (let from = 0; from < registers && this.world.timeline.nowMs < endMs; from += FILLED_AT_ONCE) {
      await this.until(() => taker() !== undefined);
      const member = taker();
      if (member === undefined) return;
      const names = Array.from(
        { length: Math.min(FILLED_AT_ONCE, registers - from) },
        (_, at) => `${prefix}.${from + at}`,
      );
      await this.finish(...names.map((name) => this.beginWrite(member, name, value, name)));
    }
  }

  read(member: string, register: string): Promise<void> {
    return this.finish(this.beginRead(member, register));
  }

  list(member: string): Promise<void> {
    const listed = new Lister(this.world, 'l1', this.#dice.fork()).list(() => this.host(member));
    return this.finish(listed.then((listing) => listing && this.listings.push(listing)));
  }

  /** Asks a member to retire a name, or to add another rule. */
  beginRetire(member: string, rule: string | Rule): Promise<unknown> {
    return retire(this.world, this.host(member), typeof rule === 'string' ? { kind: 'name', name: rule } : rule);
  }

  retire(member: string, rule: string | Rule): Promise<void> {
    return this.finish(this.beginRetire(member, rule));
  }

  lose(match: Match): Interception {
    return this.world.network.interceptor.add('lose', match);
  }

  /** Holds messages back until the interception ends. */
  hold(match: Match): Interception {
    return this.world.network.interceptor.add('hold', match);
  }

  duplicate(match: Match): Interception {
    return this.world.network.interceptor.add('duplicate', match);
  }

  /** Cuts one member off from the others, and reconnects all others. Clients still reach it. */
  isolate(member: string): void {
    const { network, hosts } = this.world;
    network.heal();
    network.cut(
      [member],
      hosts.map(({ address }) => address),
    );
  }

  /** Crashes a member unless it is down, and waits until it serves again. */
  async restart(member: string): Promise<void> {
    const host = this.host(member);
    host.crash();
    host.comeBack();
    await this.until(() => host.state === 'serving');
  }

  /** Asks a member to change the members. */
  change(member: string, change: Partial<MembershipChange>): void {
    const { life, process } = this.host(member);
    life?.enter(() => void process?.change(life.epoch, { remove: [], add: [], ...change }));
  }

  /** Starts a learner. Returns what `change` needs to add it. */
  startLearner(member: string): MembershipChange['add'][number] {
    const { hosts, newHost } = this.#assembled;
    const host = newHost(member, this.#dice.fork());
    host.learnFrom(hosts);
    hosts.push(host);
    host.start();
    return { member, storeId: host.genuine.storeId };
  }

  /** Starts an observer, which passes reads on to one member. It is none of `world.hosts`, so only the script asks it. */
  startObserver(name: string, member: string): Host {
    const { hosts, newHost } = this.#assembled;
    const host = newHost(name, this.#dice.fork());
    host.learnFrom(hosts);
    host.passOn = (register, done) => this.host(member).process?.read(register, done);
    host.start();
    return host;
  }

  /** Starts a member of another cluster once. Its store is new, and it has the names of this cluster and of its members. */
  startStranger(member: string): void {
    const { cluster, members } = this.host(member).disk;
    const votes = new Votes(members.length, this.world.flag);
    new Host(this.world, { cluster, member, members }, votes, this.#dice.fork(), 'x').startOnce();
  }

  /** Has the checker of majorities watch these members for a while: see `MajorityChecker`. */
  expectService(majority: readonly string[], forMs = 0): Promise<boolean> {
    return this.#checker.expectService(
      majority.map((member) => this.host(member)),
      forMs,
    );
  }

  /** Ends all faults. */
  mend(): void {
    const { network, hosts, trace } = this.world;
    trace.note('the faults stop');
    network.heal();
    network.interceptor.endAll();
    for (const host of hosts) {
      network.links.limit(host.address, Number.POSITIVE_INFINITY);
      host.disk.commitDelayMs = 0;
      host.resume();
      host.clearDamage();
      host.findDisk();
      host.comeBack();
    }
  }

  /** The time that SERVICE.md tells a client to wait. */
  get #patienceMs(): number {
    return 4 * this.world.options.settings.operationTimeoutMs;
  }
}
