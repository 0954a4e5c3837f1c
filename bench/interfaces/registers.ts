import { equal, ok } from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import type { JetStreamSubscription, KV } from 'nats';
import type { Registers } from '../../src/index.ts';
import { freshPrefix } from '../harness/prepare.ts';
import type { Rig } from './rig.ts';
import { forEach, oneByOne, type Row, type Side } from './row.ts';

/* Sets of registers, and of keys in KV, whose values follow from their names. */

const VALUE_BYTES = 64;
const STALE_TRIES_MAX = 100;

export interface Names {
  readonly prefix: string;
  readonly pattern: string;
  readonly names: readonly string[];
}

export function freshNames(length: number): Names {
  const prefix = freshPrefix();
  return { prefix, pattern: `${prefix}.>`, names: Array.from({ length }, (_, n) => `${prefix}.${n}`) };
}

export function textOf(name: string, bytes = VALUE_BYTES): string {
  return name.padEnd(bytes, 'x');
}

export async function writeAll(registers: Registers, set: Names, bytes?: number): Promise<Names> {
  let won = 0;
  const entries = set.names.map((name) => ({ name, value: textOf(name, bytes) }));
  for await (const { outcome } of registers.writeMany(entries)) if (outcome === 'won') won += 1;
  equal(won, entries.length);
  return set;
}

export async function createAll(kv: KV, set: Names, bytes?: number): Promise<Names> {
  await forEach(set.names, (name) => kv.create(name, textOf(name, bytes)));
  return set;
}

/** Gets a key that exists. It asks again if the answer comes from a replica that lacks it. */
export async function getText(kv: KV, name: string): Promise<string> {
  for (let tries = 0; tries < STALE_TRIES_MAX; tries += 1) {
    const entry = await kv.get(name);
    if (entry) return entry.string();
    await sleep(10);
  }
  throw new Error(`KV lacks ${name}.`);
}

/** Takes items until each name has come with its value. Items without a name are notices. */
export async function receiveAll(items: AsyncIterable<object>, { names }: Names): Promise<void> {
  const missing = new Set(names);
  for await (const item of items as AsyncIterable<{ name?: string; value?: unknown }>) {
    if (item.name === undefined) continue;
    equal(item.value, textOf(item.name));
    missing.delete(item.name);
    if (missing.size === 0) return;
  }
  ok(missing.size === 0, `${missing.size} of ${names.length} registers did not come.`);
}

/** Starts a watch of KV, which first yields the keys that exist. */
export async function watchKv(kv: KV, key: string): Promise<AsyncIterable<{ name: string; value: string }>> {
  const watch = await kv.watch({ key });
  return (async function* () {
    try {
      for await (const entry of watch) yield { name: entry.key, value: entry.string() };
    } finally {
      watch.stop();
      // nats.js leaves the consumer to expire. Old ones would slow down later writes, and a stream takes only so many.
      (watch as unknown as { _data: JetStreamSubscription })._data.destroy().catch(() => undefined);
    }
  })();
}

/** Makes a job that receives registers which exist. */
export function receiving(open: (rig: Rig, set: Names) => AsyncIterable<object>): Side {
  return async (rig, count) => {
    const set = await writeAll(rig.registers, freshNames(count));
    return oneByOne(() => receiveAll(open(rig, set), set));
  };
}

export const KV_REPLAY: Row['baseline'] = [
  'KV watch of old keys',
  async ({ kv }, count) => {
    const set = await createAll(kv, freshNames(count));
    return oneByOne(async () => receiveAll(await watchKv(kv, set.pattern), set));
  },
];

export const KV_CREATES: Row['baseline'] = [
  'KV creates',
  ({ kv }, count) => oneByOne(() => createAll(kv, freshNames(count))),
];

export const KV_CREATES_WATCHED: Row['baseline'] = [
  'KV creates and a watch',
  ({ kv, otherKv }, count) =>
    oneByOne(async () => {
      const set = freshNames(count);
      await Promise.all([receiveAll(await watchKv(otherKv, set.pattern), set), createAll(kv, set)]);
    }),
];

export const KV_GETS: Row['baseline'] = [
  'KV gets',
  async ({ kv, otherKv }, count) => {
    const { names } = await createAll(kv, freshNames(count));
    return oneByOne(() => forEach(names, async (name) => equal(await getText(otherKv, name), textOf(name))));
  },
];
