import { Client } from './client.ts';
import type { Dice } from './dice.ts';
import type { Call, Listing } from './history/history.ts';
import type { Host } from './host.ts';
import { Lister } from './lister.ts';
import { retirementProbes } from './retirement/progress.ts';
import type { World } from './world.ts';

/**
 * The longest that an operation may go without success. It covers one peer that falls silent (3.5 s) and one change of
 * members whose coordinator dies (up to 4 s), with the timeouts of a client around them.
 */
const SERVICE_MAX_MS = 12_000;
/**
 * How often a value may cross the link of a member that lacks its decision: in the vote that proposes it, in the promise
 * that reports it, in the vote that finishes it, in the transferred state of an epoch, and in a copy of a journal.
 */
const CROSSINGS = 5;
const PAUSE_MS = 300;
const LIST_PAUSE_MS = 1_500;
/** A list has a few pages. Each takes round trips, so dozens of them would outlast the time that a list is given. */
const PAGE_BYTES = 2_000;

/** One kind of operation, which a client repeats. */
interface Probe {
  readonly what: string;
  readonly pauseMs: number;
  /** Makes one attempt, and returns whether it succeeded. */
  readonly attempt: () => Promise<boolean>;
  /** When the operation last succeeded, or the watch began. */
  succeededMs: number;
}

/**
 * Checks that a majority which is up and well connected serves, whatever the other members do meanwhile. Its clients
 * write wherever NATS routes writes, which may be a failing member. They read and list at the members of the majority.
 */
export class MajorityChecker {
  readonly #world: World;
  readonly #calls: readonly Call[];
  readonly #client: Client;
  readonly #lister: Lister;
  readonly #dice: Dice;
  readonly #onListed: (listing: Listing) => void;
  #written = 0;
  #attempts = 0;

  /** @param calls the calls of all clients, as they are made. */
  constructor(world: World, calls: readonly Call[], dice: Dice, onListed: (listing: Listing) => void) {
    this.#world = world;
    this.#calls = calls;
    this.#client = new Client(world, 'judge', dice.fork());
    this.#lister = new Lister(world, 'judge', dice.fork(), 0, PAGE_BYTES);
    this.#dice = dice;
    this.#onListed = onListed;
  }

  /**
   * Lets at least `forMs` pass, and goes on until every kind of operation has succeeded after that. The caller keeps
   * faults away from the majority meanwhile.
   * @returns whether no operation went without success for too long.
   */
  async expectService(majority: readonly Host[], forMs: number): Promise<boolean> {
    const { timeline, trace, flag } = this.#world;
    const members = majority.map(({ member }) => member);
    trace.note(`${members} are a majority, and must serve`);
    const allowedMs = SERVICE_MAX_MS + CROSSINGS * this.#crossingMs(majority);
    const endMs = timeline.nowMs + forMs;
    const probes = this.#probes(majority);
    let isOver = false;
    for (const probe of probes) void this.#repeat(probe, () => isOver);
    const overdue = () => probes.filter(({ succeededMs }) => timeline.nowMs - succeededMs > allowedMs);
    while (overdue().length === 0 && probes.some(({ succeededMs }) => succeededMs <= endMs)) {
      await timeline.pass(timeline.nowMs + 100);
    }
    isOver = true;
    const failing = overdue().map(({ what }) => what);
    if (failing.length === 0) return true;
    const states = this.#world.hosts.map(describe).join(', ');
    const detail = `${members} are up, and ${failing.join(', ')} failed for ${Math.round(allowedMs)} ms: ${states}`;
    flag({ property: 'a majority that is up serves', register: null, detail });
    return false;
  }

  #probes(majority: readonly Host[]): Probe[] {
    const succeededMs = this.#world.timeline.nowMs;
    const read = (host: Host) => ({ what: `reads at ${host.member}`, attempt: () => this.#read(host) });
    return [
      { what: 'writes', attempt: () => this.#write() },
      ...majority.map(read),
      { what: 'lists', attempt: () => this.#list(majority), pauseMs: LIST_PAUSE_MS },
      ...retirementProbes(this.#world, majority, this.#dice),
    ].map((probe) => ({ pauseMs: PAUSE_MS, succeededMs, ...probe }));
  }

  async #repeat(probe: Probe, isOver: () => boolean): Promise<void> {
    const { timeline } = this.#world;
    while (!isOver()) {
      const hasSucceeded = await probe.attempt();
      if (hasSucceeded) probe.succeededMs = timeline.nowMs;
      await new Promise<void>((resolve) => timeline.plan(hasSucceeded ? probe.pauseMs : PAUSE_MS, resolve));
    }
  }

  /** Writes a new register, or the last one again if that has failed. */
  async #write(): Promise<boolean> {
    const register = `judged.${this.#written}`;
    const takers = this.#world.hosts.filter(({ getsWrites }) => getsWrites);
    // NATS picks one at random. Taking them in turn keeps a streak of bad luck from counting as a violation.
    const host = takers[this.#attempts % takers.length];
    this.#attempts += 1;
    const { outcome } = await this.#client.write(host, register, { opId: register, value: 'v' }, this.#patienceMs);
    if (outcome === 'won') this.#written += 1;
    return outcome === 'won';
  }

  /** Reads a register that nobody writes, because only a majority can say that it is empty. */
  async #read(host: Host): Promise<boolean> {
    const register = `unwritten.${Math.floor(this.#world.timeline.nowMs / 5_000)}`;
    return (await this.#client.read(host, register, this.#patienceMs)).outcome === 'empty';
  }

  async #list(majority: readonly Host[]): Promise<boolean> {
    const listing = await this.#lister.list(() => this.#dice.pick(majority));
    if (listing !== undefined) this.#onListed(listing);
    return listing !== undefined;
  }

  /**
   * Returns how long the slowest link of the majority needs for the values that clients have written, and whose decision
   * its members lack. What the members send does not count.
   */
  #crossingMs(majority: readonly Host[]): number {
    const { network } = this.#world;
    const sizes = new Map<string, number>();
    for (const call of this.#calls) {
      if (call.kind === 'write' && call.outcome !== 'refused') sizes.set(call.register, call.proposal.value.length);
    }
    let bytes = 0;
    for (const [name, size] of sizes) {
      bytes += size * majority.filter(({ disk }) => !disk.registers.get(name)?.decided).length;
    }
    return Math.max(...majority.map(({ address }) => network.links.transferMs(address, bytes)));
  }

  get #patienceMs(): number {
    return this.#world.options.settings.operationTimeoutMs + 500;
  }
}

function describe({ member, state, disk, takesWrites }: Host): string {
  const facts = [`epoch ${disk.epoch}`, disk.isSealed && 'sealed', takesWrites && 'takes the writes'];
  return `${member} ${state} (${facts.filter(Boolean).join(', ')})`;
}
