import type { Store } from '../../../../src/common/ports.ts';
import type { Settings } from '../../../../src/common/settings.ts';
import { assemble, type Machine } from '../../../../src/node/assemble.ts';
import type { SteleNode } from '../../../../src/node/index.ts';
import { NO_EPOCH, peersIn } from '../../../../src/protocol/epochs.ts';
import { type Disk, emptyDisk, loseIndex } from '../disk.ts';
import { HangingDisk } from './hanging-disk.ts';
import type { ServiceWorld } from './service-world.ts';
import { openUnchecked } from './unchecked-store.ts';
import type { VirtualProcess } from './virtual-process.ts';

const MACHINE: Machine = {
  random: () => Math.random(),
  positions: { read: async () => undefined, write: async () => undefined },
  watchDeletion: () => () => undefined,
};

/** Runs a member as `createNode` does, with its transport and its service, but on a simulated store. */
export class MemberHost {
  readonly name: string;
  readonly disk = new HangingDisk();
  readonly #world: ServiceWorld;
  #disk: Disk;
  #process: VirtualProcess | undefined;
  #node: SteleNode | undefined;
  #draining: VirtualProcess | undefined;

  constructor(world: ServiceWorld, name: string, members: readonly string[]) {
    this.name = name;
    this.#world = world;
    this.#disk = emptyDisk({ cluster: 'c', member: name, members }, `disk-of-${name}`);
  }

  /** Whether its process is neither down nor frozen. */
  get isRunning(): boolean {
    return this.#process?.isAlive === true && !this.#process.isFrozen;
  }

  /** Whether its process was asked to leave, and has not ended yet. */
  get isDraining(): boolean {
    return this.#draining?.isAlive === true;
  }

  /** Undefined while it is down or starting. */
  get status(): ReturnType<SteleNode['status']> | undefined {
    return this.#node?.status();
  }

  /** Starts the member, or lets it go on after a freeze. */
  start(changed: Partial<Settings> = {}): void {
    this.#process?.thaw();
    if (this.#process?.isAlive) return;
    const process = this.#world.spawn(this.name);
    this.#process = process;
    const store = openUnchecked(this.#disk, process, () => this.#world.wayMs + this.#world.nats.meanLateMs);
    this.disk.attach(store, process);
    process.enter(() => {
      this.#run(store, { ...this.#world.settings, ...changed })
        .catch((error: unknown) => this.#world.recorder.flag('a healthy member goes on', `${this.name}: ${error}`))
        .finally(() => this.kill());
    });
  }

  kill(): void {
    this.#process?.end();
    this.#node = undefined;
  }

  /** Kills the member. Its store forgets which of its votes were chosen, but not how far it has read its peers' journals. */
  loseMarks(): void {
    this.kill();
    loseIndex({ ...this.#disk, followed: new Map() });
  }

  /**
   * Starts the member on an empty store without a vote, at the incarnation that the old store had.
   * @returns the id of that store.
   */
  replaceStore(): string {
    const old = this.#disk;
    this.kill();
    const replicas = this.#world.members.map((host) => ({ member: host.name, storeId: host.#disk.storeId }));
    const peers = new Map(peersIn({ replicas }, this.name, new Map()));
    const ofLearner = { epoch: NO_EPOCH, isSealed: true, enrolled: true, incarnation: old.incarnation - 1 };
    this.#disk = { ...emptyDisk(old, `${old.storeId}-next`), ...ofLearner, peers };
    this.start();
    return this.#disk.storeId;
  }

  /** Adds a time to each commit. */
  slowDown(commitDelayMs: number): void {
    this.#disk.commitDelayMs = commitDelayMs;
  }

  /** Returns whether its disk has a vote for a register. */
  hasAccepted(name: string): boolean {
    return this.#disk.registers.get(name)?.accepted != null;
  }

  freeze(): void {
    this.#process?.freeze();
  }

  /** Asks the member to leave in order. */
  drain(): void {
    if (this.#node === undefined) return;
    this.#draining = this.#process;
    this.#process?.enter(() => void this.#node?.drain());
  }

  /** Returns whether a register was last saved by the commits that a process found at its start. */
  isOldVote(name: string, commits: number): boolean {
    const last = this.#disk.journal.findLastIndex((names) => names.includes(name));
    return last >= 0 && last < commits;
  }

  async #run(store: Store, settings: Settings): Promise<void> {
    const { commits } = store;
    const isOldVote = (name: string) => this.isOldVote(name, commits);
    const connection = await this.#world.nats.connect();
    const options = { prefix: 'register', dataDir: '', isObserver: false, jetstreamDomain: undefined };
    const node = await assemble({ ...options, connection, settings, store }, [], { ...MACHINE, isOldVote });
    this.#node = node;
    node.subscribe((event) => {
      if (['state', 'charge', 'trouble'].includes(event.type))
        this.#world.note(`${this.name} ${JSON.stringify(event)}`);
    });
    await node.done;
  }
}
