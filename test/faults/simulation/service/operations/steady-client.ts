import type { NatsConnection } from 'nats';
import { createRegisters, type RegisterClient, type Watch } from '../../../../../src/client/index.ts';
import { RefusedError, UnavailableError, UnknownOutcomeError } from '../../../../../src/common/contract/errors.ts';
import type { Dice } from '../../dice.ts';
import { propose, seenIn } from '../clients/proposals.ts';
import type { Recorder } from '../clients/recorder.ts';
import { sleep } from '../clients/sleep.ts';

/** A call of the library with all its retries. Times are those of `performance.now()`. */
export interface Operation {
  readonly kind: 'write' | 'read' | 'list';
  readonly name: string;
  readonly beganMs: number;
  endedMs?: number;
  hasWon?: boolean;
}

/** What one `watch` has yielded, and when. */
export interface Watched {
  readonly pattern: string;
  readonly decisionsMs: Map<string, number>;
  readonly gapsMs: number[];
}

export interface SteadyClientOptions {
  readonly name: string;
  readonly nats: NatsConnection;
  readonly dice: Dice;
  readonly recorder: Recorder;
  /** The first token of its registers, which are `<scope>.<a or b>.<client>-<serial>`. */
  readonly scope: string;
  /** The registers that have been won. All steady clients of a run share the list. */
  readonly won: string[];
}

const RETRY_PAUSE_MS = 50;

/** Begins operations at random times, whether or not earlier ones have ended, and retries each until it ends. */
export class SteadyClient {
  readonly name: string;
  readonly operations: Operation[] = [];
  readonly watched: Watched[] = [];
  readonly #options: SteadyClientOptions;
  readonly #library: RegisterClient;
  readonly #watches: Watch[] = [];
  #isStopped = false;

  constructor(options: SteadyClientOptions) {
    this.name = options.name;
    this.#options = options;
    this.#library = createRegisters(options.nats);
  }

  /** Watches until `stop`. */
  async watch(pattern: string): Promise<void> {
    const watched: Watched = { pattern, decisionsMs: new Map(), gapsMs: [] };
    const watch = this.#library.watch(pattern, {});
    this.watched.push(watched);
    this.#watches.push(watch);
    for await (const item of watch) {
      if (item.type === 'gap') watched.gapsMs.push(performance.now());
      else if (!watched.decisionsMs.has(item.name)) watched.decisionsMs.set(item.name, performance.now());
    }
  }

  /** Works until `stop`. */
  async work(perSecond: number): Promise<void> {
    const { dice, scope, won } = this.#options;
    while (!this.#isStopped) {
      const id = `${this.name}-${this.operations.length}`;
      const isOld = won.length > 0 && dice.chance(0.15);
      const name = isOld ? dice.pick(won) : `${scope}.${dice.pick(['a', 'b'])}.${id}`;
      const kind = dice.next();
      if (kind < 0.7) void this.#retry('write', name, () => this.#write(name, id));
      else if (kind < 0.93) void this.#retry('read', name, () => this.#read(name));
      else void this.#retry('list', name, () => this.#list(name.replace(/\.[ab]\./, '.*.')));
      await sleep(dice.wait(1_000 / perSecond));
    }
  }

  stop(): void {
    this.#isStopped = true;
    for (const watch of this.#watches) watch.stop();
  }

  async #retry(kind: Operation['kind'], name: string, call: () => Promise<unknown>): Promise<void> {
    const operation: Operation = { kind, name, beganMs: performance.now() };
    this.operations.push(operation);
    while (!this.#isStopped) {
      try {
        operation.hasWon = (await call()) === 'won';
        operation.endedMs = performance.now();
        return;
      } catch (error) {
        const isExpected = RefusedError.is(error) || UnavailableError.is(error) || UnknownOutcomeError.is(error);
        if (!isExpected)
          this.#options.recorder.flag('the library throws only the errors that it documents', `${error}`);
        await sleep(RETRY_PAUSE_MS);
      }
    }
  }

  async #write(name: string, opId: string): Promise<string> {
    const { recorder, won } = this.#options;
    const { proposal, text } = propose(opId, 1, 0);
    // A call that throws stays open in the history, where it may take effect at any time.
    const call = recorder.beginWrite(this.name, name, proposal);
    const { outcome, bytes } = await this.#library.write(name, text, { opId });
    recorder.end(call, outcome, seenIn(bytes));
    if (outcome === 'won') won.push(name);
    return outcome;
  }

  async #read(name: string): Promise<void> {
    const { recorder } = this.#options;
    const call = recorder.beginRead(this.name, name);
    const found = await this.#library.find(name);
    recorder.end(call, found === undefined ? 'empty' : 'decided', found && seenIn(found.bytes));
  }

  async #list(pattern: string): Promise<string[]> {
    const names: string[] = [];
    for await (const { name } of this.#library.list(pattern)) names.push(name);
    return names;
  }
}
