import { rm } from 'node:fs/promises';
import { decisionsStreamOf } from '../../src/contract/decisions-stream.ts';
import { subjectsOf } from '../../src/contract/subjects.ts';
import { memoryBytes } from '../harness/cpu.ts';
import { median } from '../harness/median.ts';
import { until } from '../harness/site.ts';
import { startNatsCluster } from '../harness/systems/nats-cluster.ts';
import { type Member, type Stele, startStele } from '../harness/systems/stele.ts';
import { prefill, type Setting, startCluster } from './clusters.ts';
import { bytesIn } from './registers.ts';
import { ERASED_TIMEOUT_MS, isErased, retire } from './retiring.ts';

/** The mark moves after each tenth of the window. The sizes are taken after two windows, and after ten. */
const STEPS = 10;
const WINDOWS = [2, 10] as const;
const RESTARTS = 3;

/** What a member needs after some writes, once it has erased what left the window. */
export interface WindowSizes {
  readonly written: number;
  readonly diskBytes: number;
  readonly memoryBytes: number;
  /** Undefined without a stream. */
  readonly streamBytes: number | undefined;
  readonly restartMs: number;
  /** How long the erasing went on after the last write. */
  readonly trailingMs: number;
}

export interface MovingWindow {
  readonly registers: number;
  readonly sizes: readonly WindowSizes[];
  /** The time to replace a member afterwards, and in a cluster that has only ever had the registers of one window. */
  readonly replacedMs: number;
  readonly freshReplacedMs: number;
}

/** Writes ten times as many registers as a window holds, and retires those that leave it without waiting for the erasing. */
export async function measureWindow(setting: Setting, registers: number, withStream: boolean): Promise<MovingWindow> {
  const { site, stele: main, natsServer } = setting;
  const nats = await startNatsCluster(site, {
    binary: natsServer,
    name: 'window',
    ...(withStream && { jetstream: [] }),
  });
  const cluster = await startStele(site, { name: 'window', main, natsServer, members: 3, nats });
  if (withStream) await until('a stream', site.signal, () => cluster.run('stream', 'create', '--replicas', '1'));
  const sizes: WindowSizes[] = [];
  // A first mark that came later would make a member read the whole stream once, which takes minutes.
  await retire(setting, cluster, 'window', { before: 1 });
  let step = 1;
  for (const windows of WINDOWS) {
    for (; step <= windows * STEPS; step += 1) {
      await prefill(setting, cluster, `window.${step}`, registers / STEPS);
      if (step > STEPS) await retire(setting, cluster, 'window', { before: step + 1 - STEPS });
    }
    sizes.push({
      written: windows * registers,
      ...(await sizesOf(setting, cluster, withStream ? registers : undefined)),
    });
    site.tell(JSON.stringify(sizes.at(-1)));
  }
  const replacedMs = await replace(cluster);
  for (const { server } of cluster.members) await server().kill();
  const fresh = await startCluster(setting, 'one-window', 3);
  await prefill(setting, fresh, 'window.0', registers);
  return { registers, sizes, replacedMs, freshReplacedMs: await replace(fresh) };
}

/** @param inStream the number of decisions that the stream should have, if there is one. */
async function sizesOf({ site }: Setting, cluster: Stele, inStream?: number): Promise<Omit<WindowSizes, 'written'>> {
  const [, measured, restarted] = cluster.members as [Member, Member, Member];
  const writtenMs = performance.now();
  await until('erasing', site.signal, () => isErased(cluster), ERASED_TIMEOUT_MS);
  const streamBytes =
    inStream && (await until('the stream', site.signal, () => streamBytesAt(cluster, inStream), ERASED_TIMEOUT_MS));
  const trailingMs = performance.now() - writtenMs;
  const sizes = { diskBytes: await bytesIn(measured.dataDir), memoryBytes: memoryBytes(measured.server().pid) };
  const restartsMs: number[] = [];
  for (let restart = 0; restart < RESTARTS; restart += 1) {
    await restarted.server().kill();
    const startedMs = performance.now();
    restarted.start();
    await cluster.serving([restarted.id]);
    restartsMs.push(performance.now() - startedMs);
  }
  return { ...sizes, streamBytes, restartMs: median(restartsMs), trailingMs };
}

async function streamBytesAt({ connection }: Stele, messages: number): Promise<number> {
  const { state } = await (await connection.jetstreamManager()).streams.info(decisionsStreamOf(subjectsOf()));
  if (state.messages !== messages) throw new Error(`It has ${state.messages} messages instead of ${messages}.`);
  return state.bytes;
}

async function replace(cluster: Stele): Promise<number> {
  const { id, dataDir, server } = cluster.members.at(-1) as Member;
  await server().kill();
  await rm(dataDir, { recursive: true });
  const startedMs = performance.now();
  const learner = await cluster.learn(id);
  await cluster.change('replace', id, '--timeout', String(ERASED_TIMEOUT_MS));
  const tookMs = performance.now() - startedMs;
  await learner.server().kill();
  return tookMs;
}
