import { setTimeout as sleep } from 'node:timers/promises';
import { decisionsStreamOf } from '../../src/common/contract/decisions-stream.ts';
import type { RetireResult } from '../../src/common/contract/retirement.ts';
import { subjectsOf } from '../../src/common/contract/subjects.ts';
import { createRegisters } from '../../src/index.ts';
import { stepOf } from '../../src/protocol/marks.ts';
import { openWire } from '../../test/support/wire.ts';
import { until } from '../harness/site.ts';
import { startNatsCluster } from '../harness/systems/nats-cluster.ts';
import { type MemberCommand, type Stele, startStele } from '../harness/systems/stele.ts';
import { aside, type Setting } from './clusters.ts';

const NAMES = 20;
const VALUE = 'x'.repeat(62);
const TICK_MS = 10;
const POLL_MS = 100;
const IN_FLIGHT_MAX = 8_192;
const RETIRE_TIMEOUT_MS = 10_000;
/** Samples are taken this long before a mark moves, when a stream that keeps up has finished the previous move. */
const BEFORE_MOVE_MS = 100;

/** Writes a second that take turns among some names. */
interface Load {
  readonly names: number;
  readonly offered: number;
}

/** Decisions a second. */
interface Rates {
  readonly stored: number;
  readonly deleted: number;
}

export interface Keeping {
  /** The distance of the home from its NATS server. */
  readonly roundTripMs: number;
  readonly rates: readonly (Load & Rates)[];
  /** The rates while the stream deletes a backlog, under the last load. */
  readonly ceiling: Rates;
}

export const KEEPING = {
  keepMs: 10_000,
  measuredMs: 15_000,
  backlog: 30_000,
  clusters: [
    {
      roundTripMs: 0,
      loads: [
        { names: 1, offered: 1_000 },
        { names: 20, offered: 300 },
        { names: 20, offered: 1_000 },
      ],
    },
    {
      roundTripMs: 60,
      loads: [
        { names: 5, offered: 50 },
        { names: 5, offered: 300 },
      ],
    },
  ],
};
type Plan = typeof KEEPING;

export const QUICK_KEEPING: Plan = {
  keepMs: 10_000,
  measuredMs: 10_000,
  backlog: 5_000,
  clusters: [{ roundTripMs: 60, loads: [{ names: 5, offered: 50 }] }],
};

/** Measures whether a stream of three replicas deletes decisions as fast as they expire, and how fast it can. */
export async function measureKeeping(setting: Setting, plan: Plan): Promise<Keeping[]> {
  const results: Keeping[] = [];
  for (const { roundTripMs, loads } of plan.clusters) {
    await aside(setting, async (own) => {
      const cluster = await startWithStream(own, roundTripMs);
      for (let at = 0; at < NAMES; at += 1) {
        await retire(own, cluster, `kept${at}`, { keep: `${plan.keepMs / 1_000}s` });
        await retire(own, cluster, `backlog${at}`, { before: 1 });
      }
      const rates = [];
      for (const load of loads) {
        const measured = await under(cluster, load, () => steadyRates(own, cluster, plan));
        own.site.tell(`${measured.stored.toFixed(0)} stored a second, and ${measured.deleted.toFixed(0)} deleted`);
        rates.push({ ...load, ...measured });
      }
      await writeBacklog(own, cluster, plan.backlog);
      const ceiling = await under(cluster, loads.at(-1) as Load, () => backlogRates(own, cluster, plan));
      results.push({ roundTripMs, rates, ceiling });
    });
  }
  return results;
}

async function startWithStream({ site, stele: main, natsServer }: Setting, roundTripMs: number): Promise<Stele> {
  const name = `keeping-${roundTripMs}`;
  const nats = await startNatsCluster(site, { binary: natsServer, name, jetstream: [] });
  const wire = await openWire(Number(nats.addresses[0]?.split(':')[1]), site.undo);
  wire.set({ delayMs: roundTripMs / 2 });
  const commandOf = ({ id, url, args }: MemberCommand) => {
    const isFar = id === 'n1' && roundTripMs > 0;
    return [process.execPath, ...args.map((arg) => (isFar && arg === url ? wire.url : arg))] as const;
  };
  const cluster = await startStele(site, { name, main, natsServer, members: 3, nats, commandOf });
  await until('a stream', site.signal, () => cluster.run('stream', 'create', '--replicas', '3'));
  return cluster;
}

/** Offers writes at a steady rate during some work. Writes that fail show as fewer stored decisions. */
async function under<Result>(
  { connection }: Stele,
  { names, offered }: Load,
  work: () => Promise<Result>,
): Promise<Result> {
  const [registers, startedMs] = [createRegisters(connection), performance.now()];
  const pending = new Set<Promise<unknown>>();
  let count = 0;
  const timer = setInterval(() => {
    for (const due = (offered * (performance.now() - startedMs)) / 1_000; count < due; count += 1) {
      if (pending.size >= IN_FLIGHT_MAX) continue;
      const write = registers.write(`kept${count % names}.${uuid7()}`, VALUE).catch(() => undefined);
      pending.add(write);
      void write.then(() => pending.delete(write));
    }
  }, TICK_MS);
  try {
    return await work();
  } finally {
    clearInterval(timer);
    await Promise.all(pending);
  }
}

/** Waits until only names of the present load expire, and then measures over whole steps of the marks. */
async function steadyRates(
  { site: { signal } }: Setting,
  cluster: Stele,
  { keepMs, measuredMs }: Plan,
): Promise<Rates> {
  const stepMs = stepOf(keepMs);
  const startMs = Math.ceil((Date.now() + keepMs) / stepMs + 1) * stepMs - BEFORE_MOVE_MS;
  const sampleAt = (atMs: number) => sleep(atMs - Date.now(), undefined, { signal }).then(() => sampleOf(cluster));
  return ratesBetween(await sampleAt(startMs), await sampleAt(startMs + measuredMs));
}

async function writeBacklog({ site }: Setting, cluster: Stele, length: number): Promise<void> {
  const wanted = (await sampleOf(cluster)).stored + length;
  const writes = Array.from({ length }, (_, at) => ({ name: `backlog${at % NAMES}.${at + 1}`, value: VALUE }));
  for await (const written of createRegisters(cluster.connection).writeMany(writes))
    if (written.outcome === 'failed') throw written.error;
  await until('storing the backlog', site.signal, async () => (await sampleOf(cluster)).stored >= wanted || undefined);
}

/** Retires the backlog at once, and measures until as many decisions are deleted, or the time is up. */
async function backlogRates(setting: Setting, cluster: Stele, { backlog, measuredMs }: Plan): Promise<Rates> {
  await Promise.all(
    Array.from({ length: NAMES }, (_, at) => retire(setting, cluster, `backlog${at}`, { before: backlog + 1 })),
  );
  const first = await sampleOf(cluster);
  for (;;) {
    await sleep(POLL_MS, undefined, { signal: setting.site.signal });
    const last = await sampleOf(cluster);
    if (last.deleted - first.deleted >= backlog || last.atMs - first.atMs >= measuredMs)
      return ratesBetween(first, last);
  }
}

/** The decisions that the stream has stored and deleted up to some time. */
interface Sample {
  readonly atMs: number;
  readonly stored: number;
  readonly deleted: number;
}

async function sampleOf({ connection }: Stele): Promise<Sample> {
  const { streams } = await connection.jetstreamManager({ checkAPI: false });
  const { state } = await streams.info(decisionsStreamOf(subjectsOf()));
  return { atMs: performance.now(), stored: state.last_seq, deleted: state.last_seq - state.messages };
}

function ratesBetween(first: Sample, last: Sample): Rates {
  const seconds = (last.atMs - first.atMs) / 1_000;
  return { stored: (last.stored - first.stored) / seconds, deleted: (last.deleted - first.deleted) / seconds };
}

/** Sends a request to retire until it succeeds. */
async function retire({ site }: Setting, { connection }: Stele, name: string, body: object): Promise<void> {
  await until(`retiring ${name}`, site.signal, async () => {
    const reply = await connection.request(subjectsOf().retireOf(name), JSON.stringify(body), {
      timeout: RETIRE_TIMEOUT_MS,
    });
    if (reply.json<RetireResult>().outcome === 'retired') return true;
    throw new Error(reply.string());
  });
}

/** Makes a UUIDv7 of the present time. */
function uuid7(): string {
  const time = Date.now().toString(16).padStart(12, '0');
  return `${time.slice(0, 8)}-${time.slice(8)}-7${crypto.randomUUID().slice(15)}`;
}
