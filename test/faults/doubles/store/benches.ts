import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import type { Store } from '../../../../src/common/ports.ts';
import { initStore } from '../../../../src/store/init.ts';
import { openStore } from '../../../../src/store/open.ts';
import { MemoryStore } from '../../../../src/testing/memory-store.ts';
import { freshDirectory } from '../../../store/world.ts';
import { Dice } from '../../simulation/dice.ts';
import { type Disk, emptyDisk } from '../../simulation/disk.ts';
import { openUnchecked } from '../../simulation/service/unchecked-store.ts';
import { Timeline } from '../../simulation/timeline.ts';

/** Not in the order in which they take charge. */
export const MEMBERS = ['n2', 'n3', 'n1'];

/** One kind of store, on one disk. */
export interface Bench {
  /** Opens the store for the first time, or after a close or a crash. */
  open(): Promise<Store>;
  /** Lets the time pass that a call needs. */
  settle<Result>(call: Promise<Result>): Promise<Result>;
  /** Lets a simulated store work for a time, and any other for a turn of the event loop. */
  pass(forMs: number): Promise<unknown>;
  /** @param losesIndex whether a store with an index loses that too, as it may in a power cut. */
  crash(losesIndex: boolean): Promise<void>;
}

/** With some seeds its cache holds hardly a block. */
export async function sqliteBench(seed: number): Promise<Bench> {
  let dataDir = await freshDirectory();
  await initStore({ dataDir, member: 'n1', members: MEMBERS });
  let next = await freshDirectory();
  let store: Store;
  return {
    open: async () => {
      store = await openStore(seed % 3 === 0 ? { dataDir, cacheBytesMax: 100 } : { dataDir });
      return store;
    },
    settle: (call) => call,
    pass: () => nextTurn(),
    crash: async (losesIndex) => {
      for (const [name, bytes] of filesAtOneMoment(dataDir)) {
        if (!(losesIndex && name.startsWith('stele-index'))) writeFileSync(join(next, name), bytes, { mode: 0o600 });
      }
      await store.close();
      [dataDir, next] = [next, await freshDirectory()];
    },
  };
}

/** Reads a directory until the statements in flight have ended. No other begins while this blocks the thread. */
function filesAtOneMoment(dataDir: string): (readonly [name: string, bytes: Buffer])[] {
  const read = () => readdirSync(dataDir).map((name) => [name, readFileSync(join(dataDir, name))] as const);
  for (;;) {
    try {
      const files = read();
      if (isDeepStrictEqual(files, read())) return files.filter(([name]) => name !== 'stele.lock');
    } catch (error) {
      if (Object(error).code !== 'ENOENT') throw error;
    }
  }
}

/** Tests of members hand the same object to the next process. */
export async function memoryBench(): Promise<Bench> {
  const store = new MemoryStore('n1', MEMBERS);
  store.identity = { ...store.identity, incarnation: 0 };
  return {
    open: async () => {
      store.identity = { ...store.identity, incarnation: store.identity.incarnation + 1 };
      return store;
    },
    settle: (call) => call,
    pass: () => nextTurn(),
    crash: () => nextTurn(),
  };
}

export async function simulatedBench(seed: number): Promise<Bench & { readonly disk: Disk }> {
  const [timeline, dice] = [new Timeline(), new Dice(-seed)];
  const disk = emptyDisk({ cluster: 'stele', member: 'n1', members: MEMBERS }, 'of-n1');
  let last = { isAlive: false };
  return {
    disk,
    open: async () => {
      last.isAlive = false;
      const process = { timeline, dice, isAlive: true, enter: (run: () => void) => process.isAlive && run() };
      last = process;
      return openUnchecked(disk, process);
    },
    settle: async (call) => {
      let isOver = false;
      const end = () => {
        isOver = true;
      };
      call.then(end, end);
      if (!(await timeline.pass(timeline.nowMs + 60_000, () => isOver))) throw new Error('A call got stuck.');
      return await call;
    },
    pass: (forMs) => timeline.pass(timeline.nowMs + forMs),
    crash: async () => {
      last.isAlive = false;
    },
  };
}
