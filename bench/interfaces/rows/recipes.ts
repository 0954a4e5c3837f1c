import { equal, ok } from 'node:assert/strict';
import { freshPrefix } from '../../harness/prepare.ts';
import { claimAndKeep } from '../../service/load/by-hand.ts';
import { freshNames, getText, KV_CREATES, KV_GETS, KV_REPLAY, receiving, textOf } from '../registers.ts';
import type { Rig } from '../rig.ts';
import { concurrently, forEach, oneByOne, type Row } from '../row.ts';
import { CHANGING } from './changing.ts';

const IN_FLIGHT = 256;
const OWNERS_IN_FLIGHT = 16;

/** Makes the row of a recipe that runs work once for a key, and keeps its result. */
function once(run: (rig: Rig, key: string, work: () => Promise<string>) => Promise<unknown>): Row {
  const firstCalls = (call: typeof run) => (rig: Rig, bytes: number) =>
    concurrently(IN_FLIGHT, async () => {
      const key = freshPrefix();
      const result = textOf(key, bytes);
      let runs = 0;
      const work = async () => {
        runs += 1;
        return result;
      };
      equal(await call(rig, key, work), result);
      equal(runs, 1);
    });
  return {
    input: [400, 'bytes'],
    stele: firstCalls(run),
    baseline: ['KV by hand', firstCalls(({ kv }, key, work) => claimAndKeep(kv, key, { amount: 20 }, work))],
  };
}

/** Makes the row of a recipe that decides a name. */
function deciding(decide: (rig: Rig, name: string) => Promise<void>, baseline = KV_CREATES): Row {
  return {
    input: [200, 'names'],
    stele: (rig, count) => oneByOne(() => forEach(freshNames(count).names, (name) => decide(rig, name))),
    baseline,
  };
}

export const RECIPES: Record<string, Row> = {
  'run-idempotent': once(async ({ recipes, registers }, key, work) => {
    const request = { scope: 'payments', caller: 'ann', key, payload: { amount: 20 } };
    return (await recipes.runIdempotent(registers, request, work)).result;
  }),
  'idempotency-key': once(({ recipes, registers }, key, work) => recipes.withIdempotencyKey(registers, key, work)),
  'run-once': once(({ recipes, registers }, key, work) => recipes.runOnce(registers, key, 'ann', work)),
  claim: deciding(async ({ recipes, registers }, name) => ok((await recipes.claim(registers, name, 'ann')).isOurs)),
  commit: deciding(
    async ({ recipes, registers, other }, name) => {
      equal(await recipes.commit(registers, name, Promise.resolve()), 'committed');
      equal(await recipes.fateOf(other, name, 60_000), 'committed');
    },
    [
      'KV create and get',
      ({ kv, otherKv }, count) =>
        oneByOne(() =>
          forEach(freshNames(count).names, async (name) => {
            await kv.create(name, 'committed');
            equal(await getText(otherKv, name), 'committed');
          }),
        ),
    ],
  ),
  'unique-keys': {
    input: [3, 'keys'],
    stele({ recipes, registers }, count) {
      const keys = new recipes.UniqueKeys(registers, freshPrefix());
      return concurrently(OWNERS_IN_FLIGHT, async () => {
        const { prefix, names } = freshNames(count);
        ok((await keys.set(prefix, names)).isOurs);
      });
    },
    baseline: [
      'KV creates, not atomic',
      ({ kv }, count) =>
        concurrently(OWNERS_IN_FLIGHT, () => {
          const { prefix, names } = freshNames(count);
          return Promise.all(names.map((name) => kv.create(name, prefix)));
        }),
    ],
  },
  'unique-keys-owner': {
    input: [100, 'keys'],
    async stele({ recipes: { UniqueKeys }, registers, other }, count) {
      const { prefix, names } = freshNames(count);
      const [writer, reader] = [new UniqueKeys(registers, prefix), new UniqueKeys(other, prefix)];
      await forEach(names, (name) => writer.set(name, [name]));
      return oneByOne(() => forEach(names, async (name) => equal(await reader.ownerOf(name), name)));
    },
    baseline: KV_GETS,
  },
  'log-append': {
    input: [200, 'entries'],
    stele({ recipes, registers }, count) {
      const log = new recipes.SharedLog<string>(registers, freshPrefix());
      const entries = freshNames(count).names.map((name) => textOf(name));
      return oneByOne(async () => equal(new Set(await log.append(entries)).size, count));
    },
    baseline: KV_CREATES,
  },
  'log-read': {
    input: [500, 'entries'],
    async stele({ recipes: { SharedLog }, registers, other }, count) {
      const { prefix, names } = freshNames(count);
      await new SharedLog(registers, prefix).append(names.map((name) => textOf(name)));
      return oneByOne(async () => equal((await Array.fromAsync(new SharedLog(other, prefix).read())).length, count));
    },
    baseline: KV_REPLAY,
  },
  'list-and-watch': {
    input: [500, 'registers'],
    stele: receiving(({ recipes, other }, { pattern }) => recipes.listAndWatch(other, pattern)),
    baseline: KV_REPLAY,
  },
  ...CHANGING,
};
