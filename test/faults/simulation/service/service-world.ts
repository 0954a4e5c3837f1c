import type { NatsConnection } from 'nats';
import { createRegisters } from '../../../../src/client/index.ts';
import { DEFAULT_SETTINGS, type Settings } from '../../../../src/common/settings.ts';
import { Dice } from '../dice.ts';
import { Timeline } from '../timeline.ts';
import { Application, type Library } from './clients/application.ts';
import { PlainClient } from './clients/plain-client.ts';
import { Readers } from './clients/readers.ts';
import { Recorder } from './clients/recorder.ts';
import { Registers } from './clients/registers.ts';
import { until } from './clients/sleep.ts';
import { MemberHost } from './member-host.ts';
import { Regions } from './nats/regions.ts';
import type { SimulatedJetStream } from './nats/simulated-jetstream.ts';
import { type NatsOptions, SimulatedNats, type Subscriber } from './nats/simulated-nats.ts';
import { VirtualProcess } from './virtual-process.ts';

/** What a run gets wrong on purpose, to show that the checker notices. */
export interface Tampering {
  /** Changes the library that applications use. */
  readonly library?: (real: Library) => Partial<Library>;
  /** Changes who receives a message, as other subscriptions of the service would. */
  readonly route?: (subject: string, subscribers: readonly Subscriber[], world: ServiceWorld) => readonly Subscriber[];
  /** Changes the stream of decisions. */
  readonly stream?: (jetStream: SimulatedJetStream) => void;
}

/** A process with a connection, and one client of each kind on it. */
export interface ClientHost {
  readonly process: VirtualProcess;
  readonly nats: NatsConnection;
  readonly application: Application;
  readonly plain: PlainClient;
}

/** The parts of a world that its seed would otherwise pick. */
interface Given {
  readonly members?: number;
  readonly nats?: Pick<NatsOptions, 'payloadBytesMax' | 'delayMaxMs'>;
}

/** With small messages, lists have several pages, and replies leave values out. */
export const SMALL_PAYLOAD_BYTES = 8_192;

/** Once faults have stopped, all members serve within this time. */
const RECOVERY_MAX_MS = 30_000;

/** The library remembers writes by name for the life of the real process, so no two runs may use the same names. */
let runs = 0;

/** The members, NATS and the clients of one run. */
export class ServiceWorld {
  readonly timeline = new Timeline();
  readonly recorder = new Recorder();
  readonly seed: number;
  readonly dice: Dice;
  readonly settings: Settings;
  readonly nats: SimulatedNats;
  /** The longest time that a message takes from one process to another, without faults. */
  readonly wayMs: number;
  readonly regions: Regions | undefined;
  /** Whether NATS gives a request to two members of a queue group. */
  readonly hasDuplicates: boolean;
  readonly members: readonly MemberHost[];
  readonly registers: Registers;
  readonly clients: ClientHost[] = [];
  /** How often each fault struck. */
  readonly faults = new Map<string, number>();
  readonly log: string[] = [];
  /** Undefined without a stream of decisions. */
  readers: Readers | undefined;
  readonly #tampering: Tampering;

  /** @param isQuiet whether nothing may go wrong by itself, not even an overload. */
  constructor(seed: number, tampering: Tampering, hasRegions: boolean, isQuiet = false, given: Given = {}) {
    const dice = new Dice(seed ^ 0x5e41ce);
    const { route } = tampering;
    runs += 1;
    this.seed = seed;
    this.dice = dice;
    this.#tampering = tampering;
    this.settings = {
      ...DEFAULT_SETTINGS,
      ...(dice.chance(0.4) && !isQuiet ? { pendingOperationsMax: 2 + dice.below(8) } : {}),
    };
    this.regions = hasRegions ? new Regions(this.timeline, new Dice(seed ^ 0x4e9105)) : undefined;
    this.hasDuplicates = hasRegions && !isQuiet && seed % 3 === 0;
    this.nats = new SimulatedNats({
      regions: this.regions,
      duplicates: this.hasDuplicates,
      timeline: this.timeline,
      dice: dice.fork(),
      payloadBytesMax: dice.pick([SMALL_PAYLOAD_BYTES, 1_048_576]),
      delayMaxMs: dice.pick([0.3, 2, 10]),
      count: (fault) => this.count(fault),
      route: route && ((subject, subscribers) => route(subject, subscribers, this)),
      ...given.nats,
    });
    this.wayMs = 2 * this.nats.delayMaxMs + (this.regions?.wayMs ?? 0);
    const names = ['n1', 'n2', 'n3', 'n4', 'n5'].slice(0, given.members ?? (dice.chance(0.2) ? 5 : 3));
    this.members = names.map((name) => new MemberHost(this, name, names));
    this.registers = new Registers(`t${String(runs).padStart(7, '0')}`, dice.fork());
  }

  /** The member that takes the writes, if exactly one does. */
  get leadership(): MemberHost | undefined {
    const [first, second] = this.members.filter(({ status }) => status?.takesWrites);
    return second === undefined ? first : undefined;
  }

  spawn(name: string): VirtualProcess {
    return new VirtualProcess(name, this.timeline, this.dice.fork());
  }

  async addClient(): Promise<ClientHost> {
    const name = `c${this.clients.length + 1}`;
    const process = this.spawn(name);
    const shared = { dice: this.dice.fork(), registers: this.registers, recorder: this.recorder };
    const client = await process.call(async () => {
      const nats = await this.nats.connect();
      const real = createRegisters(nats);
      const library: Library = {
        write: real.write.bind(real),
        find: real.find.bind(real),
        writeMany: real.writeMany.bind(real),
        waitFor: real.waitFor.bind(real),
        list: real.list.bind(real),
      };
      const tampered = { ...library, ...this.#tampering.library?.(library) };
      const application = new Application({ ...shared, name: `${name}-library`, library: tampered });
      return {
        process,
        nats,
        application,
        plain: new PlainClient({ ...shared, name: `${name}-plain`, nats, largeBytesMax: 3_000 }),
      };
    });
    this.clients.push(client);
    return client;
  }

  /** Creates the stream of decisions and starts its readers, unless that is done. */
  addReaders({ process, nats }: ClientHost): void {
    if (this.readers !== undefined) return;
    const jetStream = this.nats.createStream();
    this.#tampering.stream?.(jetStream);
    const readers = new Readers(this.registers.prefix, new Dice(this.seed), this.recorder);
    this.readers = readers;
    process.enter(() => readers.start([nats]));
  }

  /** Ends all faults, and waits until all members serve and one takes the writes. */
  async heal(): Promise<void> {
    this.nats.lateShare = 0;
    this.nats.losses.clear();
    for (const { disk } of this.members) disk.release();
    for (const { process } of this.clients) process.thaw();
    const isWell = () => {
      for (const member of this.members) member.start();
      const serve = this.members.every(
        ({ status }) => status?.state === 'serving' && status.peers.every(({ up }) => up),
      );
      return serve && this.leadership !== undefined;
    };
    if (await until(isWell, RECOVERY_MAX_MS)) return;
    const states = this.members.map(
      ({ name, status }) => `${name} ${status?.state}, takes writes: ${status?.takesWrites}`,
    );
    this.recorder.flag('once faults stop, all members serve and one takes the writes', states.join('; '));
  }

  count(fault: string): void {
    this.faults.set(fault, (this.faults.get(fault) ?? 0) + 1);
  }

  note(what: string): void {
    this.log.push(`${this.timeline.nowMs.toFixed(1).padStart(9)} ${what}`);
  }
}
