import { equal, rejects } from 'node:assert/strict';
import { freshPrefix } from '../../harness/prepare.ts';
import {
  createAll,
  freshNames,
  getText,
  KV_CREATES,
  KV_CREATES_WATCHED,
  KV_GETS,
  KV_REPLAY,
  type Names,
  receiveAll,
  receiving,
  textOf,
  writeAll,
} from '../registers.ts';
import { concurrently, inParts, oneByOne, type Row } from '../row.ts';

const IN_FLIGHT = 256;
const KEYS = 2_000;

/** @param scopeOf the library joins only the calls of one scope into a message. */
function writes(inFlight: number, scopeOf = () => 'one'): Row {
  const writing = (bytes: number, write: (name: string, value: string) => Promise<unknown>) => {
    const value = textOf('', bytes);
    return concurrently(inFlight, () => write(`${scopeOf()}.${freshPrefix()}`, value));
  };
  return {
    input: [100, 'bytes'],
    stele: ({ registers }, bytes) =>
      writing(bytes, async (name, value) => equal((await registers.write(name, value)).outcome, 'won')),
    baseline: ['KV create', ({ kv }, bytes) => writing(bytes, (name, value) => kv.create(name, value))],
  };
}

function reading({ names }: Names, bytes: number, read: (name: string) => Promise<unknown>) {
  let next = 0;
  return concurrently(IN_FLIGHT, async () => {
    const name = names[next++ % names.length] ?? '';
    equal(await read(name), textOf(name, bytes));
  });
}

function listing({ names }: Names, list: () => Promise<AsyncIterable<unknown>> | AsyncIterable<unknown>) {
  return oneByOne(async () => equal((await Array.fromAsync(await list())).length, names.length));
}

export const LIBRARY: Record<string, Row> = {
  write: writes(IN_FLIGHT),
  'write-scopes': writes(IN_FLIGHT, freshPrefix),
  'write-lone': writes(1),
  'write-many': {
    input: [500, 'registers'],
    stele: ({ registers }, count) => oneByOne(() => writeAll(registers, freshNames(count))),
    baseline: KV_CREATES,
  },
  read: {
    input: [100, 'bytes'],
    stele: async ({ registers, other }, bytes) =>
      reading(await writeAll(registers, freshNames(KEYS), bytes), bytes, (name) => other.read(name)),
    baseline: [
      'KV get',
      async ({ kv, otherKv }, bytes) =>
        reading(await createAll(kv, freshNames(KEYS), bytes), bytes, (name) => getText(otherKv, name)),
    ],
  },
  'read-many': {
    input: [500, 'registers'],
    stele: receiving(({ other }, { names }) => other.readMany(names)),
    baseline: KV_GETS,
  },
  list: {
    input: [1_000, 'registers'],
    async stele({ registers, other }, count) {
      const set = await writeAll(registers, freshNames(count));
      return listing(set, () => other.list(set.pattern));
    },
    baseline: [
      'KV keys',
      async ({ kv, otherKv }, count) => {
        const set = await createAll(kv, freshNames(count));
        return listing(set, () => otherKv.keys(set.pattern));
      },
    ],
  },
  'list-values': {
    input: [1_000, 'registers'],
    stele: receiving(({ other }, { pattern }) => other.list(pattern, { values: true })),
    baseline: KV_REPLAY,
  },
  watch: {
    input: [300, 'registers'],
    stele: ({ registers }, count) =>
      oneByOne(async () => {
        const set = freshNames(count);
        await Promise.all([receiveAll(registers.watch(set.pattern), set), writeAll(registers, set)]);
      }),
    baseline: KV_CREATES_WATCHED,
  },
  'wait-for': {
    input: [20, 'waiters'],
    stele: ({ registers, other }, count) =>
      oneByOne(async () => {
        const set = freshNames(count);
        const waits = set.names.map(async (name) => equal((await other.waitFor(name)).value, textOf(name)));
        await Promise.all([...waits, writeAll(registers, set)]);
      }),
    baseline: KV_CREATES_WATCHED,
  },
  retire: {
    input: [200, 'registers'],
    stele: ({ registers, other }, count) =>
      inParts(async (timed) => {
        const { prefix } = await writeAll(registers, freshNames(count));
        await timed(() => registers.retire(prefix));
        // A member that lacks the rule may still propose the write. Then the retirement is the cause of an unknown outcome.
        await rejects(other.write(`${prefix}.late`, 1), ({ name, cause }: Error) =>
          [name, (cause as Error)?.name].includes('RetiredError'),
        );
      }),
    baseline: [
      'purge of the stream of KV',
      ({ kv, kvConnection, jetStream: { load } }, count) =>
        inParts(async (timed) => {
          const { pattern } = await createAll(kv, freshNames(count));
          const { streams } = await kvConnection.jetstreamManager({ checkAPI: false });
          const filter = `$KV.${load.bucket}.${pattern}`;
          equal((await timed(() => streams.purge(`KV_${load.bucket}`, { filter }))).purged, count);
        }),
    ],
  },
};
