import { gatherStatus } from '../../src/admin/cluster/gather.ts';
import { BEHIND_MS_MAX, type ServiceStatus } from '../../src/contract/status.ts';
import { DEFAULT_PREFIX, subjectsOf } from '../../src/contract/subjects.ts';
import { CHANGE_ANSWER, type ChangeRequest } from '../../src/formats/epoch.ts';
import { drive } from '../harness/client.ts';
import { until } from '../harness/site.ts';
import type { Member, Stele } from '../harness/systems/stele.ts';
import { prefill, type Setting, startCluster } from './clusters.ts';
import { slowestBetween, underSteadyLoad } from './steady-load.ts';

/** The times from the start of a process until it serves. */
export interface Return {
  readonly build: string;
  readonly registers: number;
  /** One for each round. */
  readonly restartsMs: readonly number[];
  /** The same after it has missed one register and one epoch. */
  readonly returnsMs: readonly number[];
}

/** A change of members while one of five is far behind. */
export interface Laggard {
  readonly build: string;
  /** What that member lacked when the change began. */
  readonly lackedBytes: number;
  readonly offered: number;
  /** The longest time from when a write was due to the answer that settled it. */
  readonly slowestMs: number;
}

/** Short, because it adds to the times that are measured. */
const STATUS_TIMEOUT_MS = 50;
const WAIT_MS_MAX = 600_000;
const LARGE_VALUE_BYTES = 16_384;
const OFFERED = 200;

/** A member restarts, and then returns after a change of members, in turns. */
export async function measureReturn(setting: Setting, build: string, registers: number): Promise<Return> {
  const cluster = await startCluster(setting, `returning-${build}`, 3);
  const away = lastOf(cluster);
  await prefill(setting, cluster, 'old', registers);
  const restartsMs: number[] = [];
  const returnsMs: number[] = [];
  const timeReturn = async (meanwhile: () => Promise<void>) => {
    await untilCompared(setting, cluster, 3);
    await away.server().kill();
    await meanwhile();
    const startedMs = performance.now();
    away.start();
    await untilStatus(setting, cluster, `${away.id} serves`, (all) => all.filter(isServing).length === 3);
    return performance.now() - startedMs;
  };
  for (let round = 0; round < setting.extent.rounds; round += 1) {
    restartsMs.push(await timeReturn(() => prefill(setting, cluster, `restart${round}x`, 1)));
    const miss = async () => {
      await prefill(setting, cluster, `return${round}x`, 1);
      await changeEpoch(setting, cluster, round);
    };
    returnsMs.push(await timeReturn(miss));
  }
  return { build, registers, restartsMs, returnsMs };
}

/** One of five members misses many large values, and the epoch changes under load as soon as it serves again. */
export async function measureLaggard(setting: Setting, build: string, bytes: number): Promise<Laggard> {
  const { site, client, extent } = setting;
  const cluster = await startCluster(setting, `laggard-${build}`, 5);
  const laggard = lastOf(cluster);
  await untilCompared(setting, cluster, 5);
  await laggard.server().kill();
  const count = Math.ceil(bytes / LARGE_VALUE_BYTES);
  const large = { operation: 'create', prefix: 'large', valueBytes: LARGE_VALUE_BYTES, count, inFlight: 64 } as const;
  await drive(client, { ...cluster.load, ...large, retry: true, tryTimeout: '10s' }, site.signal);
  await untilCompared(setting, cluster, 4);
  let lackedBytes = 0;
  const burden = { registers: count, offered: OFFERED };
  const { figure, moments } = await underSteadyLoad(setting, cluster, burden, extent.seconds, async (mark) => {
    laggard.start();
    const statuses = await untilStatus(setting, cluster, 'all serve', (all) => all.filter(isServing).length === 5);
    const held = statuses.find(({ member }) => member === laggard.id)?.registers ?? 0;
    lackedBytes = Math.max(0, count - held) * LARGE_VALUE_BYTES;
    mark('the epoch ends');
    await changeEpoch(setting, cluster, 0);
  });
  const slowestMs = slowestBetween(figure, moments[0]?.atSeconds ?? 0, Number.POSITIVE_INFINITY);
  return { build, lackedBytes, offered: OFFERED, slowestMs };
}

/** Asks n1 for a new epoch with the same members. The command of an earlier release would wait for a laggard. */
async function changeEpoch(setting: Setting, cluster: Stele, epoch: number): Promise<void> {
  const request: ChangeRequest = { epoch, remove: [], add: [] };
  const answer = await cluster.connection.request(subjectsOf(DEFAULT_PREFIX).changeOf('n1'), JSON.stringify(request));
  const { problem } = CHANGE_ANSWER.parse(answer.json());
  if (problem !== null) throw new Error(problem);
  const votes = (status: ServiceStatus) => isServing(status) && status.epoch > epoch;
  const hasMajority = (all: readonly ServiceStatus[]) => all.filter(votes).length > cluster.members.length / 2;
  await untilStatus(setting, cluster, 'the next epoch begins', hasMajority);
}

/** Waits until this many members have compared their journals since now. */
async function untilCompared(setting: Setting, cluster: Stele, members: number): Promise<void> {
  const sinceMs = performance.now();
  const isCompared = ({ behindMs }: ServiceStatus) =>
    behindMs !== null && behindMs < Math.min(BEHIND_MS_MAX, performance.now() - sinceMs);
  await untilStatus(setting, cluster, 'the members compare', (all) => all.filter(isCompared).length >= members);
}

function untilStatus(
  { site }: Setting,
  { connection }: Stele,
  what: string,
  holds: (statuses: readonly ServiceStatus[]) => boolean,
): Promise<readonly ServiceStatus[]> {
  const ask = async () => {
    const statuses = await gatherStatus(connection, STATUS_TIMEOUT_MS);
    return holds(statuses) ? statuses : undefined;
  };
  return until(what, site.signal, ask, WAIT_MS_MAX);
}

function isServing({ state }: ServiceStatus): boolean {
  return state === 'serving';
}

function lastOf({ members }: Stele): Member {
  const member = members.at(-1);
  if (member === undefined) throw new Error('a cluster without members');
  return member;
}
