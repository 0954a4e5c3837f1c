import { createRegisters } from '../../../../src/client/index.ts';
import { Dice } from '../dice.ts';
import type { Violation } from '../history/history.ts';
import { check } from './clients/checker.ts';
import { recordDecisions } from './clients/load.ts';
import { retireAllAlong } from './clients/operator.ts';
import { settleAll } from './clients/settle.ts';
import { bringFaults, outagesIn } from './faults.ts';
import { recordCatchUpsBehindCuts } from './operations/catch-ups-behind-cuts.ts';
import { WATCHED_WITHIN_MS } from './operations/operation-checker.ts';
import { startTraffic } from './operations/traffic.ts';
import { SCENES, type Scene } from './scenes.ts';
import { type ClientHost, ServiceWorld, SMALL_PAYLOAD_BYTES, type Tampering } from './service-world.ts';
import { withVirtualGlobals } from './virtual-process.ts';

export interface ServiceRun {
  readonly seed: number;
  readonly world: ServiceWorld;
  readonly violations: readonly Violation[];
}

interface Play {
  readonly scene?: Scene;
  readonly tampering?: Tampering;
  readonly hasRegions?: boolean;
  readonly isQuiet?: boolean;
}

const FAULTY_MS = 12_000;
/** The virtual time after which a run counts as stuck. */
const RUN_MAX_MS = 600_000;
/** The longest pause of a client between two operations. */
const PAUSE_MAX_MS = 150;
const STEADY_PER_SECOND = 4;
/** The bound for each steady operation, from its start or from the end of the last outage. */
const ENDS_WITHIN_MS = 10_000;
/** The time that the backlog of a storm may take, one operation at a time. Some runs let a member take only two at once. */
const BACKLOG_MS = 60_000;

/** Applications and plain clients work through random faults, and with an even seed an operator retires names while readers follow the stream. One of the scenes follows. */
const underFaults: Scene = async (world, client) => {
  await world.addClient();
  if (world.regions !== undefined) await world.addClient();
  let isOver = false;
  const working = world.clients.flatMap(({ process, application, plain }) =>
    [application, application, plain].map((one) => process.call(() => one.work(() => isOver, PAUSE_MAX_MS))),
  );
  const { seed, registers, recorder } = world;
  const operate = () =>
    retireAllAlong({ library: createRegisters(client.nats), dice: new Dice(seed), registers, recorder }, () => isOver);
  if (seed % 2 === 0) {
    world.addReaders(client);
    working.push(client.process.call(operate));
  }
  const traffic = await startTraffic(world, STEADY_PER_SECOND, ['>']);
  const catchUpsOf = recordCatchUpsBehindCuts(world, () => isOver);
  const faults = await bringFaults(world, FAULTY_MS);
  const outages = outagesIn(faults, world.hasDuplicates);
  const lostAnswers = faults.filter(({ name }) => name === 'lost answers');
  // A list waits for its member to catch up, which takes a round trip for each small page: see LIMITS.md.
  const isCatchUpSlow = world.nats.lateShare > 0 && client.nats.info?.max_payload === SMALL_PAYLOAD_BYTES;
  const listOutages = isCatchUpSlow ? [{ fromMs: 0, toMs: world.timeline.nowMs }] : outages;
  await world.heal();
  isOver = true;
  await traffic.check({
    endsWithinMs: Math.max(ENDS_WITHIN_MS, BACKLOG_MS / world.settings.pendingOperationsMax),
    watchedWithinMs: WATCHED_WITHIN_MS,
    outagesOf: (_, duty) => (duty === 'list' ? listOutages : outages),
    hiddenLossesOf: (name) => [...lostAnswers, ...catchUpsOf(name)],
  });
  await Promise.all(working);
  const [name, scene] = world.dice.pick(Object.entries(SCENES));
  world.note(`SCENE ${name}`);
  await scene(world, client);
};

/**
 * Runs the shipped library against the shipped service and members, over a simulated NATS, and checks what the clients
 * were told. Equal arguments give equal runs.
 */
export function simulateService(
  seed: number,
  { scene = underFaults, tampering = {}, hasRegions = false, isQuiet = false }: Play = {},
): Promise<ServiceRun> {
  const world = new ServiceWorld(seed, tampering, hasRegions, isQuiet);
  const { timeline, recorder } = world;
  return withVirtualGlobals(async () => {
    let isOver = false;
    void world
      .spawn('director')
      .call(() => direct(world, scene))
      .catch((error: unknown) => recorder.flag('nothing is thrown', String(Object(error).stack ?? error)))
      .finally(() => {
        isOver = true;
      });
    if (!(await timeline.pass(RUN_MAX_MS, () => isOver))) recorder.flag('every call ends', 'the run got stuck');
    return { seed, world, violations: check(recorder) };
  });
}

async function direct(world: ServiceWorld, scene: Scene): Promise<void> {
  const client: ClientHost = await world.addClient();
  const { recorder, registers } = world;
  client.process.enter(() => recordDecisions(client.nats, recorder));
  await world.heal();
  await scene(world, client);
  await world.heal();
  await Promise.all(world.clients.map(({ process, application }) => process.call(() => application.settle())));
  await client.process.call(() => settleAll(client.plain, recorder, registers.names));
  await Promise.all(world.clients.map(({ process, application }) => process.call(() => application.endWaits())));
  await client.process.call(async () => await world.readers?.check(false));
}
