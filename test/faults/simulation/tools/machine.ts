import { DEFAULT_SETTINGS } from '../../../../src/common/settings.ts';
import { assemble } from '../../../../src/node/assemble.ts';
import type { SteleNode } from '../../../../src/node/index.ts';
import type { Disk } from '../disk.ts';
import { openUnchecked } from '../service/unchecked-store.ts';
import type { VirtualProcess } from '../service/virtual-process.ts';
import { OBSERVER, PREFIX, type ToolsWorld } from './tools-world.ts';

const FACILITIES = {
  random: () => Math.random(),
  positions: { read: async () => undefined, write: async () => undefined },
  watchDeletion: () => () => undefined,
};

/** Runs a member, a learner or the observer on whichever disk the operator gives it. A refused process stays down. */
export class Machine {
  readonly name: string;
  disk: Disk;
  /** The last disk on which it has served. One that the members have not admitted does not replace it. */
  admitted: Disk;
  readonly #world: ToolsWorld;
  #process: VirtualProcess | undefined;
  #node: SteleNode | undefined;
  #roster: unknown;

  constructor(world: ToolsWorld, disk: Disk) {
    this.#world = world;
    this.name = disk.member;
    this.disk = disk;
    this.admitted = disk;
  }

  get serves(): boolean {
    return this.#node?.status().state === 'serving';
  }

  start(): void {
    if (this.#process?.isAlive) return;
    const process = this.#world.spawn(this.name);
    this.#process = process;
    process.enter(() => {
      this.#run(process)
        .catch((error: unknown) => this.#world.note(`${this.name} stops: ${error}`))
        .finally(() => this.#process === process && this.kill());
    });
  }

  kill(): void {
    this.#process?.end();
    this.#node = undefined;
  }

  restartOn(disk: Disk): void {
    this.kill();
    this.disk = disk;
    this.start();
  }

  async #run(process: VirtualProcess): Promise<void> {
    const { disk, name } = this;
    const store = openUnchecked(disk, process);
    const connection = await this.#world.nats.connect();
    const options = { prefix: PREFIX, dataDir: '', isObserver: name === OBSERVER, jetstreamDomain: undefined };
    const roster = {
      read: async () => this.#roster,
      write: async (saved: unknown) => {
        this.#roster = saved;
      },
    };
    const facilities = { ...FACILITIES, roster };
    const node = await assemble({ ...options, connection, settings: DEFAULT_SETTINGS, store }, [], facilities);
    if (!process.isAlive) return;
    this.#node = node;
    node.subscribe((event) => {
      if (event.type !== 'state') return;
      this.#world.note(`${name} is ${event.state} on ${disk.storeId}, epoch ${disk.epoch}`);
      if (event.state === 'serving') this.admitted = disk;
    });
    await node.done;
  }
}
