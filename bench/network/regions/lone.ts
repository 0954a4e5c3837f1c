import { setTimeout as sleep } from 'node:timers/promises';
import type { Where } from '../../harness/gather.ts';
import { freshPrefix } from '../../harness/prepare.ts';
import type { Contender } from '../../harness/systems/contender.ts';
import { SERVICE, throughLibrary } from '../../service/contenders.ts';
import { attempt, driveIn, everywhere, REGIONS, type Stage } from './clients.ts';

export const KINDS = {
  create: 'a write',
  lose: 'a write that loses',
  read: 'a read of a decided register',
  idempotent: 'an idempotent request',
};
export type Kind = keyof typeof KINDS;

/** The age of a register when it is read or lost. By then its decision has crossed the network. */
export const AGE_MS = 500;

/** The p50 of one kind of request to one system, by region; empty if it failed. */
export interface Latencies {
  readonly kind: Kind;
  readonly contender: string;
  readonly p50Ms: readonly number[];
}

/**
 * Measures each kind of request, with one in flight in each region.
 * @param count how many requests each region sends.
 */
export async function measureLone(
  stage: Stage,
  builds: Pick<Where, 'stele' | 'before'>,
  count: number,
): Promise<Latencies[]> {
  const { contenders, warmSeconds } = stage;
  const measured: Latencies[] = [];
  const note = async (kind: Kind, { id, label }: Contender, measure: () => Promise<number[]>) => {
    const p50Ms = await attempt(stage, `${KINDS[kind]}: ${label}`, measure);
    measured.push({ kind, contender: id, p50Ms: p50Ms ?? [] });
  };
  for (const operation of ['create', 'lose', 'read'] as const) {
    // A get of JetStream KV may be stale, so it is another kind of read.
    const able = contenders.filter(({ load }) => operation !== 'read' || load.system !== 'jetstream');
    // Lone requests mostly wait for the network, so all systems can warm up at once.
    const warm = (contender: Contender) =>
      attempt(stage, `warming up, ${KINDS[operation]}: ${contender.label}`, () =>
        ask(stage, contender, operation, { keys: count, warmup: '0s', duration: `${warmSeconds}s` }),
      );
    if (warmSeconds > 0) await Promise.all(able.map(warm));
    for (const contender of able)
      await note(operation, contender, () => ask(stage, contender, operation, { keys: count, count }));
  }
  for (const contender of contenders.filter(({ load }) => load.system === 'stele')) {
    const called = throughLibrary(contender, builds, 1);
    const service = { ...called, load: { ...called.load, system: 'stele-idempotent' } };
    // The library runs in a new process, which warms up by itself.
    const times = { keys: count, warmup: `${warmSeconds}s`, duration: `${Math.ceil(count / 8)}s` };
    await note('idempotent', contender, () => ask({ ...stage, client: SERVICE }, service, 'create', times));
  }
  return measured;
}

/**
 * Returns the p50 in each region. Each region reads or loses registers of its own, which the next region has written. With a
 * `count` of `keys` it asks for each of them once, so no request gains from an earlier one.
 */
async function ask(
  stage: Stage,
  contender: Contender,
  operation: Exclude<Kind, 'idempotent'>,
  extent: { readonly keys: number } & ({ count: number } | { warmup: string; duration: string }),
): Promise<number[]> {
  const prefix = freshPrefix();
  if (operation !== 'create') {
    const fill = { operation: 'create', inFlight: extent.keys, count: extent.keys } as const;
    await everywhere((region) =>
      driveIn(stage, (region + 1) % REGIONS.length, contender, { ...fill, prefix: `${prefix}-${region}` }),
    );
    await sleep(AGE_MS);
  }
  const figures = await everywhere((region) =>
    driveIn(stage, region, contender, { ...extent, operation, inFlight: 1, prefix: `${prefix}-${region}` }),
  );
  return figures.map(({ p50Ms }) => p50Ms);
}
