import type { NatsConnection } from 'nats';
import { Dice } from '../dice.ts';
import type { Violation } from '../history/history.ts';
import { SimulatedNats } from '../service/nats/simulated-nats.ts';
import { VirtualProcess } from '../service/virtual-process.ts';
import { Timeline } from '../timeline.ts';

export const PREFIX = 'register';
/** The process that runs the tools, and the clients. */
export const OPERATOR = 'operator';
export const OBSERVER = 'o1';

/** The time, the NATS and the findings of one run. */
export class ToolsWorld {
  readonly timeline = new Timeline();
  readonly dice: Dice;
  readonly nats: SimulatedNats;
  readonly violations: Violation[] = [];
  readonly log: string[] = [];
  /** The damage and the verdicts of the run. */
  readonly seen: string[] = [];
  #connection: NatsConnection | undefined;

  constructor(seed: number) {
    const dice = new Dice(seed ^ 0x70015);
    this.dice = dice;
    this.nats = new SimulatedNats({
      timeline: this.timeline,
      dice: dice.fork(),
      payloadBytesMax: dice.pick([16_384, 1_048_576]),
      delayMaxMs: dice.pick([0.3, 2, 10]),
      count: () => undefined,
    });
  }

  get connection(): NatsConnection {
    if (this.#connection === undefined) throw new Error('The operator has not connected.');
    return this.#connection;
  }

  async connect(): Promise<void> {
    this.#connection = await this.nats.connect();
  }

  spawn(name: string): VirtualProcess {
    return new VirtualProcess(name, this.timeline, this.dice.fork());
  }

  /** Loses all messages between one process and some others. Returns a function that ends that. */
  cut(one: string, others: readonly string[]): () => void {
    this.note(`${one} is cut off from ${others}`);
    const loses = (from: string, to: string) =>
      (from === one && others.includes(to)) || (to === one && others.includes(from));
    this.nats.losses.add(loses);
    return () => void this.nats.losses.delete(loses);
  }

  check(property: string, holds: boolean, detail: unknown): void {
    if (!holds) this.violations.push({ property, register: null, detail: JSON.stringify(detail) });
  }

  count(what: string): void {
    this.seen.push(what);
    this.note(what);
  }

  note(what: string): void {
    this.log.push(`${this.timeline.nowMs.toFixed(1).padStart(9)} ${what}`);
  }
}
