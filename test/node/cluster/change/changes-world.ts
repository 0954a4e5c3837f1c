import { StoreFailedError } from '../../../../src/common/contract/errors.ts';
import type { WriteResult } from '../../../../src/common/contract/outcomes.ts';
import type { MemberEvent } from '../../../../src/common/events.ts';
import { type Pull, type Pulled, pulledBytes } from '../../../../src/common/formats/journal.ts';
import type { PeerMessage, ReadRouting, Received, Respond, Transport } from '../../../../src/common/ports.ts';
import { DEFAULT_SETTINGS, type Settings } from '../../../../src/common/settings.ts';
import { Epochs } from '../../../../src/node/epochs.ts';
import { type MembershipChange, NO_EPOCH } from '../../../../src/protocol/epochs.ts';
import { MemoryStore } from '../../../../src/testing/memory-store.ts';
import { ManualClock } from '../../../support/member/manual-clock.ts';

type Handler = (message: Received, respond: Respond) => void;

/** A store in memory, and the process that runs on it. */
class Host {
  readonly store: MemoryStore;
  readonly events: MemberEvent[] = [];
  process: Epochs | undefined;
  handler: Handler | undefined;
  /** The rate at which pages reach it. Other messages queue behind them. */
  bytesPerMs = Number.POSITIVE_INFINITY;
  busyUntilMs = 0;
  /** The number of commits of its journal that were read, by itself or for others. */
  commitsRead = 0;
  /** Whether NATS would hand it reads. */
  takesReads = true;

  constructor(member: string, members: readonly string[]) {
    this.store = new MemoryStore(member, members);
    const savedAfter = this.store.savedAfter.bind(this.store);
    this.store.savedAfter = async (commit, last) => {
      const page = await savedAfter(commit, last);
      this.commitsRead += page.upTo - commit;
      return page;
    };
  }

  get troubles(): readonly string[] {
    return this.events.flatMap((event) => (event.type === 'trouble' ? [event.what] : []));
  }

  get takesWrites(): boolean {
    return this.process?.status().takesWrites ?? false;
  }

  /** The epoch in which it serves, if it does. */
  get servesIn(): number | undefined {
    return this.process?.state === 'serving' ? this.store.identity.epoch : undefined;
  }
}

/** Whole members that change epochs, on a clock that the test moves and links that it can slow down. */
export class Changes {
  readonly clock = new ManualClock();
  /** Returns whether a message is lost. */
  loses: (from: string, to: string, message: Received) => boolean = () => false;
  /** Returns how much longer a message takes. */
  delayMs: (from: string, message: Received) => number = () => 0;
  /** Whether pulls are answered with pages of the full size, whatever size they ask for. */
  answersAsEarlier = false;
  readonly #hosts = new Map<string, Host>();
  readonly #members: readonly string[];
  #draws = 0;
  #written = 0;

  constructor(members: number) {
    this.#members = Array.from({ length: members }, (_, at) => `n${at + 1}`);
    for (const member of this.#members) this.#hosts.set(member, new Host(member, this.#members));
  }

  static async start(members: number): Promise<Changes> {
    const world = new Changes(members);
    for (const member of world.#members) world.run(member);
    await world.until(() => world.#members.every((member) => world.host(member).servesIn === 0));
    // With the next heartbeats, each learns that the others are enrolled.
    await world.clock.pass(DEFAULT_SETTINGS.heartbeatMs);
    return world;
  }

  host(member: string): Host {
    const host = this.#hosts.get(member);
    if (host === undefined) throw new Error(`There is no ${member}.`);
    return host;
  }

  process(member: string): Epochs {
    const { process } = this.host(member);
    if (process === undefined) throw new Error(`${member} does not run.`);
    return process;
  }

  /** Creates the store of a learner. */
  async addLearner(member: string): Promise<Host> {
    const host = new Host(member, this.#members);
    const replicas = this.#members.map((one) => ({ member: one, storeId: this.host(one).store.identity.storeId }));
    await host.store.enter({ number: NO_EPOCH, replicas });
    this.#hosts.set(member, host);
    return host;
  }

  run(member: string, settings: Partial<Settings> = {}): Epochs {
    const host = this.host(member);
    const { store } = host;
    store.identity = { ...store.identity, incarnation: store.identity.incarnation + 1 };
    const random = () => {
      this.#draws += 1;
      return ((this.#draws * 7_919) % 10_007) / 10_007;
    };
    const readRouting: ReadRouting = {
      takeReads: (takes) => {
        host.takesReads = takes;
      },
      passOn: (name, done) =>
        [...this.#hosts.values()].find(({ process, takesReads }) => process && takesReads)?.process?.read(name, done),
    };
    const ports = { store, clock: this.clock, random, readRouting, newTransport: () => this.#transportOf(member) };
    const process = new Epochs({ ...DEFAULT_SETTINGS, homeAwayMs: 0, ...settings }, ports);
    host.process = process;
    process.subscribe((event) => host.events.push(event));
    process.start();
    return process;
  }

  /** Ends a process. Nobody hears of it. */
  kill(member: string): void {
    const host = this.host(member);
    const { process } = host;
    host.process = undefined;
    host.handler = undefined;
    void process?.drain();
    process?.current.abort(new StoreFailedError('The test has killed this process.'));
  }

  change(by: string, change: Partial<MembershipChange>): void {
    const problem = this.process(by).change(this.host(by).store.identity.epoch, { remove: [], add: [], ...change });
    if (problem !== null) throw new Error(problem);
  }

  write(at: string, name: string, bytes = 1): { result?: WriteResult } {
    const answer: { result?: WriteResult } = {};
    this.process(at).write(name, { opId: name, value: new Uint8Array(bytes) }, (result) => {
      answer.result = result;
    });
    return answer;
  }

  /** Writes new registers, ten in each commit, and lets the members that are up compare their journals. */
  async fill(at: string, count: number, bytes = 1): Promise<readonly string[]> {
    const names = Array.from({ length: count }, (_, index) => `r${this.#written + index}`);
    this.#written += count;
    for (let from = 0; from < count; from += 10) {
      const answers = names.slice(from, from + 10).map((name) => this.write(at, name, bytes));
      await this.until(() => answers.every(({ result }) => result?.outcome === 'won'), 2_000, 25);
    }
    await this.clock.pass(5_000);
    return names;
  }

  /** Returns those of the registers whose decision a store lacks. */
  async lacking(member: string, names: readonly string[]): Promise<readonly string[]> {
    const states = await this.host(member).store.load(names);
    return names.filter((name) => !states.get(name)?.decided);
  }

  /** Moves the clock until something holds. Returns how long that took. */
  async until(holds: () => boolean, limitMs = 60_000, stepMs = 20): Promise<number> {
    const startedMs = this.clock.now();
    while (!holds()) {
      if (this.clock.now() - startedMs >= limitMs) throw new Error(`Not within ${limitMs} ms: ${holds}`);
      await this.clock.pass(stepMs);
    }
    return this.clock.now() - startedMs;
  }

  #transportOf(self: string): Transport {
    const { members } = this.host(self).store.identity;
    const askOne = (to: string, message: Received, onAnswer: (answer: PeerMessage) => void) => {
      let isListening = true;
      const respond: Respond = (answer) => this.#carry(to, self, answer, () => isListening && onAnswer(answer));
      const arriving = message.type === 'pull' && this.answersAsEarlier ? earlierPull(message) : message;
      this.#carry(self, to, message, () => this.host(to).handler?.(arriving, respond));
      return () => {
        isListening = false;
      };
    };
    const askAll = (names: readonly string[], message: Received, onAnswer: (answer: PeerMessage) => void) => {
      const stops = names.map((to) => askOne(to, message, onAnswer));
      return () => {
        for (const stop of stops) stop();
      };
    };
    const others = members.filter((member) => member !== self);
    return {
      payloadBytesMax: 1_048_576,
      serve: (handler) => {
        this.host(self).handler = handler;
      },
      tell: (message) => void askAll(others, message, () => undefined),
      ask: (message, onAnswer) => askAll(others, message, onAnswer),
      askOne,
      announce: (message, onAnswer) => askAll([...this.#hosts.keys()], message, onAnswer),
    };
  }

  #carry(from: string, to: string, message: Received, deliver: () => void): void {
    const host = this.host(to);
    if (this.host(from).process === undefined || this.loses(from, to, message)) return;
    const nowMs = this.clock.now();
    const bytes = message.type === 'pulled' ? bytesOf(message) : 0;
    host.busyUntilMs = Math.max(nowMs, host.busyUntilMs) + bytes / host.bytesPerMs;
    const takesMs = host.busyUntilMs - nowMs + 1 + this.delayMs(from, message);
    this.clock.setTimeout(() => host.process !== undefined && deliver(), takesMs);
  }
}

function bytesOf({ registers }: Pulled): number {
  return registers.reduce((sum, register) => sum + pulledBytes(register), 0);
}

function earlierPull({ type, after, withProposals, names }: Pull): Pull {
  return { type, after, withProposals, names };
}
