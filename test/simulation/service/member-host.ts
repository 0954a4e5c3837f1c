import { assemble, type Machine } from '../../../src/node/assemble.ts';
import type { SteleNode } from '../../../src/node/index.ts';
import type { Epoch } from '../../../src/protocol/epochs.ts';
import type { Change } from '../../../src/protocol/register.ts';
import type { Settings } from '../../../src/settings.ts';
import { MemoryStore } from '../../../src/testing/memory-store.ts';
import { sleep } from './clients/sleep.ts';
import type { ServiceWorld } from './service-world.ts';
import type { VirtualProcess } from './virtual-process.ts';

/** A store whose commits take time, and happen in order. A crash loses those that are not complete. */
class SlowStore extends MemoryStore {
  #last: Promise<void> = Promise.resolve();

  /** Opens the store for a new process. */
  reopen(): void {
    this.#last = Promise.resolve();
    this.identity = { ...this.identity, incarnation: this.identity.incarnation + 1 };
  }

  override save(changes: readonly Change[]): Promise<void> {
    return this.#commit(() => super.save(changes));
  }

  override seal(): Promise<void> {
    return this.#commit(() => super.seal());
  }

  override enter(epoch: Epoch): Promise<void> {
    return this.#commit(() => super.enter(epoch));
  }

  #commit(write: () => Promise<void>): Promise<void> {
    this.#last = this.#last.then(() => sleep(1 + 4 * Math.random())).then(write);
    return this.#last;
  }
}

const MACHINE: Machine = {
  random: () => Math.random(),
  positions: { read: async () => undefined, write: async () => undefined },
  watchDeletion: () => () => undefined,
};

/** Runs a member as `createNode` does, with its transport and its service, but on a store in memory. */
export class MemberHost {
  readonly name: string;
  readonly #world: ServiceWorld;
  readonly #store: SlowStore;
  #process: VirtualProcess | undefined;
  #node: SteleNode | undefined;

  constructor(world: ServiceWorld, name: string, members: readonly string[]) {
    this.name = name;
    this.#world = world;
    this.#store = new SlowStore(name, members);
  }

  /** Whether its process is neither down nor frozen. */
  get isRunning(): boolean {
    return this.#process?.isAlive === true && !this.#process.isFrozen;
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
    this.#store.reopen();
    process.enter(() => {
      this.#run({ ...this.#world.settings, ...changed })
        .catch((error: unknown) => this.#world.recorder.flag('a healthy member goes on', `${this.name}: ${error}`))
        .finally(() => this.kill());
    });
  }

  kill(): void {
    this.#process?.end();
    this.#node = undefined;
  }

  freeze(): void {
    this.#process?.freeze();
  }

  /** Asks the member to leave in order. */
  drain(): void {
    this.#process?.enter(() => void this.#node?.drain());
  }

  async #run(settings: Settings): Promise<void> {
    const connection = await this.#world.nats.connect();
    const options = { prefix: 'register', dataDir: '', isObserver: false, jetstreamDomain: undefined };
    const node = await assemble({ ...options, connection, settings, store: this.#store }, [], MACHINE);
    this.#node = node;
    node.subscribe((event) => {
      if (['state', 'charge', 'trouble'].includes(event.type))
        this.#world.note(`${this.name} ${JSON.stringify(event)}`);
    });
    await node.done;
  }
}
