import { offer } from '../../../../bench/arrivals.ts';
import { sleep } from '../service/clients/sleep.ts';
import type { ServiceWorld } from '../service/service-world.ts';
import { type Flood, Writers } from './flood.ts';

/* Checks the seconds after some trouble: a load that won whole before wins whole again. One service has both. */

/** Returns the outcomes of its writes. */
type Load = (writers: Writers) => Promise<readonly string[]>;
/** Resolves once the members are well again. */
type Trouble = (writers: Writers, world: ServiceWorld) => Promise<unknown>;

export interface Recovery extends Omit<Flood, 'inFlight'> {
  readonly trouble: Trouble;
  readonly load: Load;
}

const LIGHT_PER_SECOND = 20;
const LOAD_MS = 6_000;

/** Returns how many writes of the load did not win, before and after the trouble. */
export async function failuresAround(world: ServiceWorld, { trouble, load, ...members }: Recovery) {
  const writers = await Writers.start(world, members);
  const failures = async () => (await load(writers)).filter((outcome) => outcome !== 'won').length;
  const before = await failures();
  await trouble(writers, world);
  const after = await failures();
  await writers.collect();
  return { before, after };
}

/** Returns how many writes did not win, of callers that keep writing: before the trouble, and a while after it. */
export async function failuresThrough(
  world: ServiceWorld,
  { trouble, length, ...members }: Omit<Recovery, 'load'> & { readonly length: number },
) {
  const writers = await Writers.start(world, members);
  let failures = 0;
  let isOver = false;
  const running = Array.from({ length }, async () => {
    while (!isOver) if ((await writers.write(0)) !== 'won') failures += 1;
  });
  await sleep(LOAD_MS);
  const before = failures;
  await trouble(writers, world);
  await sleep(2 * LOAD_MS);
  failures = 0;
  await sleep(LOAD_MS);
  isOver = true;
  await Promise.all(running);
  await writers.collect();
  return { before, after: failures };
}

/** Freezes all members under light traffic. */
export function stall(durationMs: number): Trouble {
  return async (writers, { members }) => {
    for (const member of members) member.freeze();
    const traffic = offer({ perSecond: LIGHT_PER_SECOND, warmupMs: 0, durationMs }, () => writers.write(0));
    await sleep(durationMs);
    for (const member of members) member.start();
    await traffic;
  };
}

/** Begins more writes than the members can decide, whatever the answers. */
export function flooding(perSecond: number): Trouble {
  return (writers) => offer({ perSecond, warmupMs: 0, durationMs: 8_000 }, () => writers.write(0));
}

/** Begins each burst when the last has ended. */
export function bursts(length: number): Load {
  return (writers) => repeated(() => Promise.all(Array.from({ length }, () => writers.write(0))));
}

/** Keeps a number of writes in flight, so that the queue of the client is never empty. */
export function callers(length: number): Load {
  return async (writers) => {
    const caller = () => repeated(async () => [await writers.write(0)]);
    return (await Promise.all(Array.from({ length }, caller))).flat();
  };
}

/** Begins a few writes in a loop that computes for a third of their time. */
export const computing: Load = (writers) => repeated(() => writers.writeWhileComputing(50, 1_700));

async function repeated(step: () => Promise<readonly string[]>): Promise<string[]> {
  const outcomes: string[] = [];
  for (const endMs = performance.now() + LOAD_MS; performance.now() < endMs;) outcomes.push(...(await step()));
  return outcomes;
}
