import type { Store } from '../../../../src/common/ports.ts';
import type { VirtualProcess } from './virtual-process.ts';

/** The calls of a store that wait for its disk. */
const DISK_CALLS = [
  'load',
  'loadForCopy',
  'save',
  'savedAfter',
  'namesAfter',
  'listUndecided',
  'savePeer',
  'flushPeers',
  'seal',
  'enter',
] as const;

export type DiskCall = (typeof DISK_CALLS)[number];

/** Holds back the calls of a member's store. */
export class HangingDisk {
  /** Returns whether a call hangs until `release`. */
  hangs: ((call: DiskCall) => boolean) | undefined;
  readonly #held: (() => void)[] = [];

  attach(store: Store, process: VirtualProcess): void {
    for (const call of DISK_CALLS) {
      const real = store[call];
      Reflect.set(store, call, (...args: unknown[]) => {
        const run = () => Reflect.apply(real, store, args);
        if (!this.hangs?.(call)) return run();
        // `close` flushes as its last call, which would be refused later.
        const flushed: unknown = call === 'flushPeers' ? run() : undefined;
        return new Promise((resolve) => this.#held.push(() => process.enter(() => resolve(flushed ?? run()))));
      });
    }
  }

  release(): void {
    this.hangs = undefined;
    for (const resume of this.#held.splice(0)) resume();
  }
}
