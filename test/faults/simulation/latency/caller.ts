import { offer } from '../../../../bench/arrivals.ts';
import { createRegisters } from '../../../../src/index.ts';
import { sleep } from '../service/clients/sleep.ts';
import { ServiceWorld } from '../service/service-world.ts';
import { withVirtualGlobals } from '../service/virtual-process.ts';

export interface Load {
  readonly kind: 'write' | 'read';
  readonly perSecond: number;
  /** Returns the name of a call's register. */
  readonly nameOf?: (at: number) => string;
  readonly valueFor?: (at: number) => unknown;
}

/** The calls of one period. One that fails takes for ever. */
export interface Period {
  readonly timesMs: readonly number[];
  readonly messages: number;
}

export interface Cluster {
  readonly members?: number;
  readonly hasRegions?: boolean;
  /** Runs before the members start. */
  readonly prepare?: (world: ServiceWorld) => unknown;
}

/** Runs the members, by default three, and a client of the library, with all defaults, on virtual time. */
export function withCaller<Result>(
  seed: number,
  scene: (world: ServiceWorld, call: (load: Load, durationMs: number) => Promise<Period>) => Promise<Result>,
  { members = 3, hasRegions = false, prepare }: Cluster = {},
): Promise<Result> {
  const world = new ServiceWorld(seed, {}, hasRegions, true, {
    members,
    nats: { payloadBytesMax: 1_048_576, delayMaxMs: 1 },
  });
  const play = async () => {
    prepare?.(world);
    await world.heal();
    await sleep(world.settings.peerSilentMs);
    const connection = await world.nats.connect();
    const registers = createRegisters(connection);
    let calls = 0;
    return await scene(
      world,
      async ({ kind, perSecond, nameOf = (at) => `a.${at}`, valueFor = (at) => at }, durationMs) => {
        const before = connection.stats().outMsgs;
        const timesMs: number[] = [];
        await offer({ perSecond, warmupMs: 0, durationMs }, async () => {
          const [at, startedMs] = [calls++, performance.now()];
          const call = kind === 'read' ? registers.read(nameOf(at)) : registers.write(nameOf(at), valueFor(at));
          timesMs.push(await call.then(() => performance.now() - startedMs).catch(() => Number.POSITIVE_INFINITY));
        });
        return { timesMs: timesMs.sort((a, b) => a - b), messages: connection.stats().outMsgs - before };
      },
    );
  };
  return withVirtualGlobals(async () => {
    let isOver = false;
    const result = world.spawn('c1').call(play);
    const end = () => (isOver = true);
    result.then(end, end);
    if (await world.timeline.pass(600_000, () => isOver)) return await result;
    throw new Error('The run got stuck.');
  });
}
