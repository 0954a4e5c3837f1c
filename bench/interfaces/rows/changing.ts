import { equal, ok } from 'node:assert/strict';
import { CONNECT } from '../../cells/stores.ts';
import { WORKLOADS, type WorkloadId } from '../../cells/workloads.ts';
import { freshPrefix } from '../../harness/prepare.ts';
import { connectLocker } from '../../locks/lockers.ts';
import { freshNames, textOf, watchKv } from '../registers.ts';
import { targetOf } from '../rig.ts';
import { concurrently, oneByOne, type Row, type Side, type Turn } from '../row.ts';

/* The recipes for state that changes: cells, locks and leaders. */

/** Makes the job one call by each of the callers, who do not wait for each other. */
function byEach(callers: number, call: () => Promise<unknown>, verify?: () => Promise<void>): Turn {
  return async (seconds) => {
    const callMs = await concurrently(callers, call)(seconds);
    await verify?.();
    return callers * callMs;
  };
}

function cells(id: WorkloadId, input: Row['input'], words: string): Row {
  const on =
    (system: 'stele' | 'jetStream'): Side =>
    async (rig, callers) => {
      const connect = system === 'stele' ? CONNECT.stele : CONNECT.jetstream;
      const { connections, prepare } = WORKLOADS[id];
      const stores = await Promise.all(Array.from({ length: connections }, () => connect(targetOf(rig, rig[system]))));
      for (const store of stores) rig.site.undo.add(() => store.close());
      const { operation, verify } = await prepare(stores, freshPrefix(), callers);
      return byEach(callers, operation, verify);
    };
  return { input, stele: on('stele'), baseline: [words, on('jetStream')] };
}

function freeLocks(system: 'stele' | 'jetStream'): Side {
  return async (rig, count) => {
    const { takeFree, close } = await connectLocker(targetOf(rig, rig[system]));
    rig.site.undo.add(close);
    const free = [...freshNames(count).names];
    return byEach(count, async () => {
      const key = free.pop() ?? '';
      let runs = 0;
      await takeFree(key, () => ++runs);
      equal(runs, 1);
      free.push(key);
    });
  };
}

/** Sets a value again and again, until its follower has the last one. */
async function follow(
  count: number,
  values: AsyncIterable<{ value: unknown }>,
  set: (text: string) => Promise<unknown>,
) {
  const last = async () => {
    for await (const { value } of values) if (value === String(count)) return;
    throw new Error('The follower has ended before the last version.');
  };
  const all = async () => {
    for (let n = 1; n <= count; n += 1) await set(String(n));
  };
  await Promise.all([last(), all()]);
}

const KV_LATEST: Row['baseline'] = [
  'KV get',
  async ({ kv }, count) => {
    const name = freshPrefix();
    for (let n = 1; n <= count; n += 1) await kv.put(name, String(n));
    return oneByOne(async () => ok(await kv.get(name)));
  },
];

const KV_HOLDS: Row['baseline'] = [
  'KV create and delete, in a row',
  ({ kv }, count) =>
    oneByOne(async () => {
      for (const name of freshNames(count).names) {
        await kv.create(name, textOf(name));
        await kv.delete(name);
      }
    }),
];

export const CHANGING: Record<string, Row> = {
  'cell-swap': cells('swap', [25, 'cells'], 'KV update'),
  'cell-get': cells('get', [25, 'cells'], 'KV get'),
  'cell-counter': cells('counter', [3, 'callers'], 'KV get and update, in a loop'),
  'cell-open': {
    input: [40, 'versions'],
    async stele({ recipes: { Cell }, registers, other }, count) {
      const name = freshPrefix();
      const cell = new Cell<number>(registers, name);
      for (let n = 1; n <= count; n += 1) await cell.set(n);
      return oneByOne(async () => equal((await new Cell(other, name).get()).value, count));
    },
    baseline: KV_LATEST,
  },
  'cell-follow': {
    input: [10, 'versions'],
    stele: ({ recipes: { Cell }, registers, other }, count) =>
      oneByOne(() => {
        const name = freshPrefix();
        const cell = new Cell<string>(registers, name);
        return follow(count, new Cell(other, name).follow(), (text) => cell.set(text));
      }),
    baseline: [
      'KV puts and a watch',
      ({ kv, otherKv }, count) =>
        oneByOne(async () => {
          const name = freshPrefix();
          await follow(count, await watchKv(otherKv, name), (text) => kv.put(name, text));
        }),
    ],
  },
  lock: { input: [25, 'locks'], stele: freeLocks('stele'), baseline: ['KV put and delete', freeLocks('jetStream')] },
  'lock-queue': {
    input: [6, 'waiters'],
    stele: ({ recipes: { withLock }, registers, other }, length) =>
      oneByOne(async () => {
        const options = { scope: 'queues', key: freshPrefix() };
        let runs = 0;
        const take = (_: unknown, n: number) => withLock(n % 2 ? other : registers, options, () => ++runs);
        await Promise.all(Array.from({ length }, take));
        equal(runs, length);
      }),
    baseline: KV_HOLDS,
  },
  lead: {
    input: [3, 'candidates'],
    stele: ({ recipes: { lead }, registers, other }, length) =>
      oneByOne(async () => {
        const election = freshPrefix();
        const campaign = (_: unknown, n: number) => lead(n % 2 ? other : registers, election, ({ epoch }) => epoch);
        equal(new Set(await Promise.all(Array.from({ length }, campaign))).size, length);
      }),
    baseline: KV_HOLDS,
  },
  'current-term': {
    input: [40, 'terms'],
    async stele({ recipes: { currentTerm, elect }, registers, other }, count) {
      const election = freshPrefix();
      let term = await elect(registers, election, 'ann');
      while (term.epoch < count) term = await elect(registers, election, 'ann', term);
      return oneByOne(async () => equal((await currentTerm(other, election))?.epoch, count));
    },
    baseline: KV_LATEST,
  },
};
