import { setTimeout as sleep } from 'node:timers/promises';
import type { Counter, Store } from './stores.ts';

interface Workload {
  readonly connections: number;
  /** Creates the cells. The operation and the check throw for a wrong answer. */
  prepare(
    stores: readonly Store[],
    prefix: string,
    callers: number,
  ): Promise<{ operation: () => Promise<void>; verify?: () => Promise<void> }>;
}

export type WorkloadId = 'swap' | 'counter' | 'get';

export const WORKLOADS: Record<WorkloadId, Workload> = {
  swap: {
    connections: 1,
    async prepare(stores, prefix, callers) {
      const operation = byTurns(await cellsOf(stores, prefix, callers), async (cell) => {
        cell.count += 1;
        const version = await cell.counter.swap(cell.version, cell.count);
        if (version === undefined) throw new Error('The write of a cell that nobody else writes has lost.');
        cell.version = version;
      });
      return { operation };
    },
  },
  counter: {
    connections: 3,
    async prepare(stores, prefix, callers) {
      const counters = stores.map((store) => store.open(`${prefix}.counter`));
      const [first] = counters as [Counter];
      await first.set(0);
      await untilItHas(first, 0);
      let added = 0;
      const seats = Array.from({ length: callers }, (_, at) => counters[at % counters.length] as Counter);
      const operation = byTurns(seats, async (counter) => {
        await counter.increment();
        added += 1;
      });
      return { operation, verify: () => untilItHas(first, added) };
    },
  },
  get: {
    connections: 1,
    async prepare(stores, prefix, callers) {
      const cells = await cellsOf(stores, prefix, callers);
      await Promise.all(cells.map(({ counter, count }) => untilItHas(counter, count)));
      const operation = byTurns(cells, async ({ counter, count }) => {
        const { value } = await counter.get();
        if (value !== count) throw new Error(`A cell has ${value} in place of ${count}.`);
      });
      return { operation };
    },
  },
};

function cellsOf([store]: readonly Store[], prefix: string, length: number) {
  const create = async (_: unknown, count: number) => {
    const counter = (store as Store).open(`${prefix}.cell-${count}`);
    return { counter, count, version: await counter.set(count) };
  };
  return Promise.all(Array.from({ length }, create));
}

/** Makes an operation that takes a seat which no other caller has. */
function byTurns<Seat>(free: Seat[], use: (seat: Seat) => Promise<void>): () => Promise<void> {
  return async () => {
    const seat = free.pop() as Seat;
    await use(seat);
    free.push(seat);
  };
}

/** Waits for a value, because a get of JetStream KV may be stale. */
async function untilItHas(counter: Counter, count: number): Promise<void> {
  for (let tries = 1; ; tries += 1) {
    const { value } = await counter.get();
    if (value === count) return;
    if (tries === 50) throw new Error(`A cell has ${value} in place of ${count}.`);
    await sleep(100);
  }
}
