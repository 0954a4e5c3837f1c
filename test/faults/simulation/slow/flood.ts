import { offer } from '../../../../bench/arrivals.ts';
import type { Settings } from '../../../../src/common/settings.ts';
import { createRegisters, RefusedError, UnknownOutcomeError } from '../../../../src/index.ts';
import { sleep } from '../service/clients/sleep.ts';
import type { ServiceWorld } from '../service/service-world.ts';
import type { VirtualProcess } from '../service/virtual-process.ts';

/* Floods the simulated service through the shipped library, with its defaults, and compares what callers learn with the disks. */

export interface Flood {
  /** The time that each commit takes in addition. */
  readonly commitDelayMs: number;
  /** Simulated processors are infinitely fast, so with quick disks only small batches limit the capacity. */
  readonly settings?: Partial<Settings>;
  /** The writes in flight that keep the members busy. */
  readonly inFlight: number;
  /** Whether the names have no scope, so that each write is a message of its own. */
  readonly isFlat?: boolean;
}

const CLIENTS = 4;
const VALUES_PER_MESSAGE = 32;
const TIMES_THE_CAPACITY = 2;
/** The time in which the queues fill, and the time that is checked after it. */
const RISE_MS = 6_000;
const FLOOD_MS = 8_000;
const CAPACITY_MS = 4_000;
/** The time in which the members finish what callers have given up. */
const AFTERMATH_MS = 5_000;

interface Write {
  readonly name: string;
  readonly outcome: 'won' | 'lost' | 'unknown' | 'refused';
  readonly endedMs: number;
}

/** The writes of several services. */
export class Writers {
  readonly #world: ServiceWorld;
  readonly #prefix: string;
  readonly #clients: ((name: string) => Promise<Write['outcome']>)[] = [];
  readonly #processes: VirtualProcess[] = [];
  readonly #ended: Write[] = [];
  #begun = 0;

  private constructor(world: ServiceWorld, isFlat = false) {
    this.#world = world;
    this.#prefix = `${world.registers.prefix}${isFlat ? '-' : '.'}`;
  }

  /** Restarts the members with these disks and settings, and connects the services. */
  static async start(world: ServiceWorld, { commitDelayMs, settings, isFlat }: Omit<Flood, 'inFlight'>) {
    for (const member of world.members) member.kill();
    for (const member of world.members) member.start(settings);
    await world.heal();
    for (const member of world.members) member.slowDown(commitDelayMs);
    const writers = new Writers(world, isFlat);
    while (writers.#clients.length < CLIENTS) {
      const { process, nats } = await world.addClient();
      const registers = createRegisters(nats);
      const value = new Uint8Array((nats.info?.max_payload ?? 0) / 2 / VALUES_PER_MESSAGE);
      const write = (name: string) => registers.write(name, value).then(({ outcome }) => outcome, outcomeOfError);
      writers.#clients.push((name) => process.call(() => write(name)));
      writers.#processes.push(process);
    }
    return writers;
  }

  /** Writes a new register. By default the services take turns. */
  async write(client = this.#begun % CLIENTS): Promise<Write['outcome']> {
    this.#begun += 1;
    const name = `${this.#prefix}${this.#begun}`;
    const outcome = (await this.#clients[client]?.(name)) ?? 'refused';
    this.#ended.push({ name, outcome, endedMs: performance.now() });
    return outcome;
  }

  /**
   * Lets the first service begin writes in a loop that computes, so that none leaves before the last is begun. Virtual
   * time cannot pass within a turn, so the process is frozen, and then begins each write at the time that it would have.
   */
  async writeWhileComputing(length: number, durationMs: number): Promise<Write['outcome'][]> {
    const startedMs = performance.now();
    this.#processes[0]?.freeze();
    await sleep(durationMs);
    this.#processes[0]?.thaw();
    const { now } = performance;
    const writes = Array.from({ length }, (_, at) => {
      performance.now = () => startedMs + (at * durationMs) / length;
      return this.write(0);
    });
    performance.now = now;
    return await Promise.all(writes);
  }

  /** Returns the writes that have ended since the last call, once the members are idle. */
  async collect(): Promise<(Write & { readonly isDecided: boolean })[]> {
    await sleep(AFTERMATH_MS);
    const { members, recorder } = this.#world;
    return this.#ended.splice(0).map((write) => {
      const votes = members.filter((member) => member.hasAccepted(write.name)).length;
      const isDecided = 2 * votes > members.length;
      if (write.outcome === 'refused' && votes > 0) recorder.flag('a refused write never takes effect', write.name);
      if (write.outcome === 'won' && !isDecided) recorder.flag('a majority has saved a write that won', write.name);
      return { ...write, isDecided };
    });
  }
}

/** Measures the capacity, and then begins twice as many writes, whatever the answers. */
export async function flood(world: ServiceWorld, options: Flood) {
  const writers = await Writers.start(world, options);
  const calmMs = performance.now() + 1_000;
  const keepWriting = async () => {
    while (performance.now() < calmMs + CAPACITY_MS) await writers.write();
  };
  await Promise.all(Array.from({ length: options.inFlight }, keepWriting));
  const capacity = winsPerSecond(await writers.collect(), calmMs, CAPACITY_MS);

  const fullMs = performance.now() + RISE_MS;
  const perSecond = TIMES_THE_CAPACITY * capacity;
  await offer({ perSecond, warmupMs: RISE_MS, durationMs: FLOOD_MS }, () => writers.write());
  const writes = await writers.collect();
  const won = writes.filter(({ outcome }) => outcome === 'won').length;
  const unknown = writes.filter(({ outcome }) => outcome === 'unknown');
  const untold = unknown.filter(({ isDecided }) => isDecided).length;
  return {
    capacity,
    keptShare: winsPerSecond(writes, fullMs, FLOOD_MS) / capacity,
    untoldPerWin: untold / won,
    unknownPerWin: unknown.length / won,
  };
}

function winsPerSecond(writes: readonly Write[], fromMs: number, durationMs: number): number {
  const within = writes.filter(({ endedMs }) => endedMs >= fromMs && endedMs < fromMs + durationMs);
  return (1_000 * within.filter(({ outcome }) => outcome === 'won').length) / durationMs;
}

function outcomeOfError(error: unknown): Write['outcome'] {
  if (UnknownOutcomeError.is(error)) return 'unknown';
  if (RefusedError.is(error) && error.isRetryable) return 'refused';
  throw error;
}
