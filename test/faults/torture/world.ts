import { setMaxListeners } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import type { NatsConnection } from 'nats';
import { gatherStatus } from '../../../src/cli/admin/cluster/gather.ts';
import type { MemberStatus } from '../../../src/common/contract/status.ts';
import type { Wire } from '../../support/wire.ts';
import type { Dice } from '../simulation/dice.ts';
import type { Violation } from '../simulation/history/history.ts';
import type { Recorder } from '../simulation/service/clients/recorder.ts';
import type { Capabilities } from './capabilities.ts';
import type { Host } from './host.ts';
import type { Counts, Log } from './log.ts';
import type { NatsServers } from './nats.ts';
import { REGIONAL_WRITES, wrongTakersAmong } from './regions.ts';

const FIRST_LEADER = 'once faults stop, exactly one member takes the writes: the first that may run';

/** One process's wires, one to each NATS server of its region. */
export interface Wires {
  readonly owner: string;
  readonly lines: readonly Wire[];
}

export interface WorldOptions {
  readonly dice: Dice;
  readonly log: Log;
  readonly faults: Counts;
  readonly directory: string;
  readonly servers: NatsServers;
  /** They change with the members. */
  readonly hosts: Host[];
  /** Makes a place for a store. Its process reaches NATS as any other of the same member does. */
  readonly newHost: (id: string, dataDir: string) => Promise<Host>;
  readonly wires: readonly Wires[];
  /** For questions of the torture itself: straight to NATS, with no weather in between. */
  readonly observer: NatsConnection;
  readonly recorder: Recorder;
  readonly violations: Violation[];
  readonly capabilities: Capabilities;
  /** Where a disk is mounted that is so small that it can be filled; undefined where none can be. One host at most is on it. */
  readonly smallDisk: string | undefined;
  /** Ends everything early. */
  readonly signal: AbortSignal;
}

type Problem = readonly [property: string, detail: string];

const READY_TIMEOUT_MS = 45_000;
/** A busy machine takes this long to start a process. */
const START_TIMEOUT_MS = 120_000;
/** Whatever waits listens for the end of the run. */
const WAITING_MAX = 500;

/** All that one episode is made of, for faults to act on. */
export class World {
  readonly options: WorldOptions;
  /** Whether an operator changes the members now. */
  isChanging = false;
  /** The stores that were made since the cluster was. */
  stores = 0;
  /** Whether faults are to end soon. */
  #calm = new AbortController();
  /** Since when faults are to end. */
  #calmSinceMs = Number.POSITIVE_INFINITY;
  #disturbedMs = performance.now();

  constructor(options: WorldOptions) {
    this.options = options;
    setMaxListeners(WAITING_MAX, options.signal);
  }

  say(text: string): void {
    this.options.log.say(text);
  }

  count(fault: string): void {
    this.options.faults.add(fault);
  }

  flag(property: string, detail: string): void {
    this.options.violations.push({ property, register: null, detail });
    this.say(`VIOLATION ${property}: ${detail}`);
  }

  /** Waits; throws when the run is ended early. */
  async wait(forMs: number): Promise<void> {
    await sleep(forMs, undefined, { signal: this.options.signal });
  }

  /** As long as a fault lasts: so long, or until all faults are to end. */
  async last(forMs: number): Promise<void> {
    const { signal } = this.options;
    await sleep(forMs, undefined, { signal: AbortSignal.any([signal, this.#calm.signal]) }).catch(() => undefined);
    signal.throwIfAborted();
  }

  /** Polls. @returns whether it came true in time. */
  async until(holds: () => boolean, withinMs: number): Promise<boolean> {
    for (const endMs = performance.now() + withinMs; !holds(); await this.wait(25)) {
      if (performance.now() > endMs) return false;
    }
    return true;
  }

  setCalm(isCalm: boolean): void {
    this.#calmSinceMs = isCalm ? performance.now() : Number.POSITIVE_INFINITY;
    if (isCalm) this.#calm.abort();
    else this.#calm = new AbortController();
  }

  /** For how long faults have been told to end; 0 while they go on. */
  get calmForMs(): number {
    return Math.max(0, performance.now() - this.#calmSinceMs);
  }

  /** For how long all members could go on undisturbed. A fault may end later than it is told to, and a process starts late. */
  get undisturbedForMs(): number {
    const isReady = this.options.hosts.every(
      ({ isOut, isTaken, running }) => isOut || (!isTaken && running?.hasOpened),
    );
    if (this.calmForMs === 0 || !isReady) this.#disturbedMs = performance.now();
    return Math.min(this.calmForMs, performance.now() - this.#disturbedMs);
  }

  /** The ids of all hosts. Two have the same one while a member moves. */
  get ids(): string[] {
    return [...new Set(this.options.hosts.map(({ id }) => id))];
  }

  /** Up to so many hosts that run and are in nobody's hands: they are in the caller's until it gives them back. */
  take(count: number, isWanted: (host: Host) => boolean = () => true): Host[] {
    const free = this.options.hosts.filter(({ isTaken, isOut, isRunning }) => !isTaken && !isOut && isRunning);
    const taken = this.options.dice.shuffle(free.filter(isWanted)).slice(0, count);
    for (const host of taken) host.isTaken = true;
    return taken;
  }

  /** Gives hosts back, running as they should. */
  giveBack(hosts: readonly Host[]): void {
    for (const host of hosts) {
      host.isTaken = false;
      if (host.isOut || host.isRunning || this.options.signal.aborted) continue;
      this.say(`${host.id}: started`);
      host.start();
    }
  }

  /**
   * Waits until every host that may run serves in the latest epoch, the first of its members that may is the leader,
   * and those in other regions take their region's; a violation where that is not so.
   */
  async untilServing(): Promise<void> {
    const latestMs = performance.now() + START_TIMEOUT_MS;
    let endMs = performance.now() + READY_TIMEOUT_MS;
    for (;;) {
      const wanted = this.options.hosts.filter(({ isOut }) => !isOut);
      const isStarting = wanted.some(({ isRunning, running }) => isRunning && running?.hasOpened === false);
      if (isStarting) endMs = Math.min(latestMs, performance.now() + READY_TIMEOUT_MS);
      const answers = await gatherStatus(this.options.observer, 400).catch(() => []);
      const statuses = answers.filter(({ epoch }) => answers.every((other) => other.epoch <= epoch));
      this.options.signal.throwIfAborted();
      const serving = new Set(statuses.filter(({ state }) => state === 'serving').map(({ member }) => member));
      const missing = wanted.filter(({ id }) => !serving.has(id));
      const problem = missing.length > 0 ? notServing(missing) : this.#problemWithWrites(statuses, wanted);
      if (problem === undefined) return;
      for (const host of missing) this.#giveUpOn(host);
      if (performance.now() > endMs) return this.flag(...problem);
      await this.wait(50);
    }
  }

  /** Checks who takes writes: one member is the leader, and those of other regions subscribe beside it. */
  #problemWithWrites(statuses: readonly MemberStatus[], wanted: readonly Host[]): Problem | undefined {
    const leadership = statuses.filter(({ takesWrites }) => takesWrites).map(({ member }) => member);
    const first = statuses[0]?.members.find((member) => wanted.some(({ id }) => id === member));
    if (leadership.length !== 1 || leadership[0] !== first) return [FIRST_LEADER, `${leadership} in place of ${first}`];
    const wrong = wrongTakersAmong(statuses, this.options.servers.gateways !== undefined);
    return wrong.length === 0 ? undefined : [REGIONAL_WRITES, wrong.join('; ')];
  }

  /** A host whose disk was damaged may stop whenever it meets the damage; it stays down then. */
  #giveUpOn(host: Host): void {
    if (!host.hasDamagedDisk || host.isRunning) return;
    host.isOut = true;
    this.say(`${host.id}: met the damage and stopped: ${host.running?.lastWords ?? ''}`);
  }
}

function notServing(hosts: readonly Host[]): Problem {
  const names = hosts.map(({ id, running }) => `${id} (${running?.lastWords ?? 'never started'})`);
  return ['once faults stop, every member with a good disk serves', names.join('; ')];
}
