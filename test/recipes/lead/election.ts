import { createRegisters, type RegisterClient } from '../../../src/index.ts';
import { currentTerm, elect, lead } from '../../../src/recipes/index.ts';
import { sleep, until } from '../../faults/simulation/service/clients/sleep.ts';
import type { Subscriber } from '../../faults/simulation/service/nats/simulated-nats.ts';
import { type ClientHost, ServiceWorld } from '../../faults/simulation/service/service-world.ts';
import { withVirtualGlobals } from '../../faults/simulation/service/virtual-process.ts';
import { Candidate, type Traits } from './candidate.ts';
import { LEADER_STAYS, NO_WRITES, SOMEBODY_LEADS, type Stint, type Violation, violationsIn } from './checker.ts';

export type Scene = (election: Election) => Promise<void>;

interface Play {
  readonly hasRegions?: boolean;
  /** The shipped `lead` unless given. */
  readonly lead?: typeof lead;
}

const RUN_MS_MAX = 600_000;

/** Candidates for one election, with the shipped client, service and members, on a simulated NATS and virtual time. */
export class Election {
  readonly world: ServiceWorld;
  readonly electionName: string;
  readonly lead: typeof lead;
  readonly stints: Stint[] = [];
  readonly violations: Violation[] = [];
  /** While this is above 0, NATS answers each ping with "no responders", as without a route between two servers. */
  pingCuts = 0;
  /** Called with the subject of each write that reaches NATS. */
  onWrite: ((subject: string) => void) | undefined;
  readonly #candidates: Candidate[] = [];
  #operator: ClientHost | undefined;

  /** Plays a scene, and checks it. Equal arguments give equal runs. */
  static play(seed: number, scene: Scene, play: Play = {}): Promise<Election> {
    const election = new Election(seed, play);
    const { world } = election;
    const direct = async () => {
      election.#operator = await world.addClient();
      await world.heal();
      await scene(election);
    };
    return withVirtualGlobals(async () => {
      let isOver = false;
      void world
        .spawn('director')
        .call(direct)
        .catch((error: unknown) => election.flag('the scene can be played', String(Object(error).stack ?? error)))
        .finally(() => {
          isOver = true;
        });
      if (!(await world.timeline.pass(RUN_MS_MAX, () => isOver))) election.flag('the scene ends', 'It got stuck.');
      election.violations.push(...violationsIn(election.stints), ...world.recorder.violations);
      return election;
    });
  }

  private constructor(seed: number, play: Play) {
    const route = (subject: string, subscribers: readonly Subscriber[]) => {
      if (/^register\.(batch\.)?write/.test(subject)) this.onWrite?.(subject);
      return this.pingCuts > 0 && /^register\.ping\..*epoch-\d+$/.test(subject) ? [] : subscribers;
    };
    this.world = new ServiceWorld(seed, { route }, play.hasRegions ?? false, true);
    this.electionName = this.world.registers.prefix;
    this.lead = play.lead ?? lead;
  }

  get running(): Candidate[] {
    return this.#candidates.filter(({ process }) => process.isAlive);
  }

  get leader(): Candidate | undefined {
    return this.running.find(({ stint }) => stint !== undefined && stint === this.stints.at(-1));
  }

  start(traits: Traits = {}): Candidate {
    // The operator is c1.
    const candidate = new Candidate(this, `c${this.#candidates.length + 2}`, traits);
    this.world.note(`${candidate.name} starts: ${JSON.stringify(traits)}`);
    this.#candidates.push(candidate);
    return candidate;
  }

  /** Uses the registers from a process that is no candidate. */
  operate<Result>(call: (registers: RegisterClient) => Promise<Result>): Promise<Result> {
    const { process, nats } = this.#operator as ClientHost;
    return process.call(() => call(createRegisters(nats)));
  }

  async latestEpoch(): Promise<number> {
    return (await this.operate((registers) => currentTerm(registers, this.electionName)))?.epoch ?? 0;
  }

  /** Begins a term with `elect`, for a process that does no work and answers no pings. */
  async electStranger(): Promise<void> {
    const { electionName } = this;
    await this.operate(async (registers) =>
      elect(registers, electionName, 'stranger', await currentTerm(registers, electionName)),
    );
  }

  /** Requires that the work of an epoch above `after` has begun within a time. */
  async expectLeader(withinMs: number, after = 0): Promise<void> {
    const endMs = this.world.timeline.nowMs + withinMs;
    const hasBegun = () => this.stints.some(({ epoch, fromMs }) => epoch > after && fromMs <= endMs);
    if (await until(hasBegun, withinMs)) return;
    this.flag(SOMEBODY_LEADS, `Nobody led after epoch ${after} within ${withinMs} ms.`);
  }

  /** Requires that the leader stays, and that nobody writes, for a time. */
  async expectCalm(forMs: number): Promise<void> {
    const stint = this.leader?.stint;
    this.onWrite = (subject) => this.flag(NO_WRITES, subject);
    await sleep(forMs);
    this.onWrite = undefined;
    if (stint?.toMs !== Infinity) this.flag(LEADER_STAYS, `Epoch ${stint?.epoch} has ended.`);
  }

  flag(property: string, detail: string): void {
    this.world.note(`VIOLATION ${property}`);
    this.violations.push({ property, detail });
  }
}
