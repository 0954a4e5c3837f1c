import { DEFAULT_SETTINGS } from '../../src/common/settings.ts';
import { type Assembled, assemble } from '../../test/faults/simulation/assemble.ts';
import { Client } from '../../test/faults/simulation/client.ts';
import type { Call } from '../../test/faults/simulation/history/history.ts';
import type { Host } from '../../test/faults/simulation/host.ts';
import { NO_FAULTS, type Options } from '../../test/faults/simulation/options.ts';
import type { Timeline } from '../../test/faults/simulation/timeline.ts';
import type { NewWitness } from '../../test/faults/simulation/witness.ts';
import type { SeededBug } from '../../test/faults/simulation/world.ts';
import { SteadyDice } from './steady-dice.ts';
import type { StageAction } from './steps.ts';

/** A message takes 28 to 52 ms, and a commit 3 to 6 ms: slow enough to see, and well within the shipped timeouts. */
const JITTER_MS = 8;
/** After this a client asks again, with the same operation id. */
const PATIENCE_MS = 500;
const RETRY_PAUSE_MS = 100;
const TRIES_MAX = 6;
/** A cluster that starts serves well before that. */
const WARM_UP_MAX_MS = 10_000;
/** Until members have greeted each other, and are quiet. */
const QUIET_MS = 300;

function optionsOf(seed: number): Options {
  return {
    seed,
    members: 3,
    jitterMs: JITTER_MS,
    wayMs: [0, 0],
    lateMaxMs: 0,
    payloadBytesMax: 1_048_576,
    faults: NO_FAULTS,
    settings: DEFAULT_SETTINGS,
    strangers: { isNamesake: false, members: [], isFounded: false },
    ...{ clients: 0, operations: 0, registers: 0, hotRegisters: 0, readShare: 0, listers: 0, pauseMaxMs: 0 },
  };
}

/** The cluster of a scenario, and all that can be done to it. */
export class Stage {
  readonly #timeline: Timeline;
  readonly #dice: SteadyDice;
  readonly #assembled: Assembled;
  readonly #clients = new Map<string, Client>();
  /** The operations whose next answer gets lost. */
  readonly #unlucky = new Set<string>();
  readonly #cutOff = new Set<string>();
  #writes = 0;

  constructor(seed: number, timeline: Timeline, { rules = {}, tampering = {} }: SeededBug, newWitness: NewWitness) {
    this.#timeline = timeline;
    this.#dice = new SteadyDice(seed);
    const losesAnswer = (call: Call) => call.kind === 'write' && this.#unlucky.delete(call.proposal.opId);
    const mistake = { rules, tampering: { ...tampering, losesAnswer } };
    this.#assembled = assemble({ options: optionsOf(seed), mistake, timeline, dice: this.#dice, newWitness });
  }

  get calls(): Assembled['calls'] {
    return this.#assembled.calls;
  }

  get members(): readonly string[] {
    return this.#assembled.hosts.map(({ member }) => member);
  }

  /** Starts all members, and lets them find each other. */
  async start(): Promise<void> {
    const { hosts } = this.#assembled;
    for (const host of hosts) host.startOnce();
    const isReady = () =>
      hosts.every(({ state, disk }) => state === 'serving' && disk.enrolled) && hosts[0]?.takesWrites;
    await this.#timeline.pass(WARM_UP_MAX_MS, () => isReady() === true);
    await this.#timeline.pass(this.#timeline.nowMs + QUIET_MS);
  }

  do(action: StageAction): void {
    switch (action.type) {
      case 'write':
        void this.#write(action);
        return;
      case 'read':
        void this.#read(action);
        return;
      case 'heal':
        this.#heal(action.member);
        return;
      case 'cut':
        this.#cut(action.member);
        return;
      case 'replace':
        this.#replace(action.member);
        return;
      default:
        this.#doTo(action.type, this.#hostOf(action.member));
    }
  }

  #cut(member: string): void {
    this.#cutOff.add(member);
    const others = this.members.filter((other) => other !== member);
    this.#assembled.world.network.cut([member], others);
  }

  /** The network can only end all cuts, so the others are made again. */
  #heal(member: string | undefined): void {
    if (member === undefined) this.#cutOff.clear();
    else this.#cutOff.delete(member);
    this.#assembled.world.network.heal();
    for (const other of this.#cutOff) this.#cut(other);
  }

  #doTo(what: 'kill' | 'restart' | 'pause' | 'resume' | 'wipe', host: Host): void {
    if (what === 'kill') host.vanish();
    else if (what === 'restart') host.startOnce();
    else if (what === 'pause') host.pause();
    else if (what === 'resume') host.resume();
    else {
      host.comeBackWiped();
      host.startOnce();
    }
  }

  #hostOf(name: string): Host {
    const host = this.#assembled.hosts.find(({ member }) => member === name);
    if (host === undefined) throw new Error(`There is no member ${name}.`);
    return host;
  }

  /** Asks a member, or whoever takes the writes, until it knows the outcome. */
  async #write(action: Extract<StageAction, { type: 'write' }>): Promise<void> {
    const { client: name, register, value, member } = action;
    this.#writes += 1;
    const proposal = { opId: action.opId ?? `${name}-${this.#writes}`, value };
    if (action.losesAnswer) this.#unlucky.add(proposal.opId);
    const client = this.#clientOf(name);
    for (let tries = 0; tries < (action.isOnce ? 1 : TRIES_MAX); tries += 1) {
      const taker = this.#assembled.hosts.find(({ takesWrites }) => takesWrites);
      const host = tries === 0 && member !== undefined ? this.#hostOf(member) : taker;
      const { outcome } = await client.write(host, register, proposal, PATIENCE_MS);
      if (outcome === 'won' || outcome === 'lost') return;
      await new Promise<void>((resolve) => this.#timeline.plan(RETRY_PAUSE_MS, resolve));
    }
  }

  async #read({ client, register, member }: Extract<StageAction, { type: 'read' }>): Promise<void> {
    const host = this.#assembled.hosts.find(({ life }) => life?.isAlive && !life.isPaused);
    const asked = member === undefined ? host : this.#hostOf(member);
    if (asked !== undefined) await this.#clientOf(client).read(asked, register, DEFAULT_SETTINGS.operationTimeoutMs);
  }

  #clientOf(name: string): Client {
    const client = this.#clients.get(name) ?? new Client(this.#assembled.world, name, this.#dice.fork());
    this.#clients.set(name, client);
    return client;
  }

  /** A new machine learns what the members hold, and they then name it in the place of the lost one. */
  #replace(lost: string): void {
    const { hosts, newHost } = this.#assembled;
    const members = [...hosts];
    this.#hostOf(lost).vanish();
    const host = newHost(`n${hosts.length + 1}`, this.#dice.fork());
    host.learnFrom(members);
    hosts.push(host);
    host.startOnce();
    const wanted = { remove: [lost], add: [{ member: host.member, storeId: host.genuine.storeId }] };
    this.#timeline.plan(LEARNING_MS, () => {
      const asked = members.find(({ life }) => life?.isAlive && !life.isPaused);
      asked?.life?.enter(() => void asked.process?.change(asked.life?.epoch ?? 0, wanted));
    });
  }
}

/** So long a new machine has to learn before the members are asked to name it. */
const LEARNING_MS = 400;
