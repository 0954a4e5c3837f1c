import { subjectsOf } from '../../../../../src/common/contract/subjects.ts';
import { sleep, until } from '../clients/sleep.ts';
import { type ServiceRun, simulateService } from '../run.ts';
import type { Scene } from '../scenes.ts';
import type { ServiceWorld } from '../service-world.ts';
import { type Terms, WATCHED_WITHIN_MS } from './operation-checker.ts';
import {
  CUT_MS,
  crash,
  deafClient,
  diskFaults,
  hostOf,
  kindOf,
  linkFaults,
  messageFaults,
  oneWayLink,
  reset,
  type SingleFault,
} from './single-faults.ts';
import { startTraffic, type Traffic } from './traffic.ts';

/*
 * A quiet run has steady traffic and exactly one fault, because the other timeouts of a storm hide what one lost message
 * does. Nobody lists the faults: a run without any records the kinds of messages and the disk calls, and the same seed is
 * then run again for each of them.
 */

export const IS_ANNOUNCED = 'a won write is announced';
const ENDS_WITHIN_MS = 3_000;
/** The bound while an operator moves the writes, which pauses them even without a fault. */
const MOVING_MS = 8_000;
const OPERATIONS_PER_SECOND = 10;

/** What an operator does meanwhile. Many kinds of messages are sent only then. */
const OCCASIONS = {
  'in steady traffic': () => sleep(2_000),
  'while the home restarts': async (world) => {
    const home = hostOf(world, 'n1');
    home.drain();
    await sleep(world.settings.homeAwayMs + 1_500);
    home.start();
    await sleep(2_000);
  },
  'while the home changes': async (_, { process, nats }) => {
    const change = JSON.stringify({ epoch: 0, remove: [], add: [], home: 'n2' });
    await process.call(() => nats.request(subjectsOf().changeOf('n1'), change).catch(() => undefined));
    await sleep(2_000);
  },
} satisfies Record<string, Scene>;

type Occasion = keyof typeof OCCASIONS;

export interface QuietRun extends ServiceRun {
  readonly name: string;
}

export async function quietRun(
  seed: number,
  hasRegions: boolean,
  fault: SingleFault,
  occasion: Occasion = 'in steady traffic',
): Promise<QuietRun> {
  const run = await simulateService(seed, { scene: sceneOf(occasion, fault), hasRegions, isQuiet: true });
  return { ...run, name: `${fault.name} ${occasion}` };
}

/** Runs one seed without a fault, and then with each single fault whose name matches. */
export async function* quietRuns(seed: number, hasRegions: boolean, only: RegExp): AsyncGenerator<QuietRun> {
  for (const occasion of Object.keys(OCCASIONS) as Occasion[]) {
    const run = (fault: SingleFault) => quietRun(seed, hasRegions, fault, occasion);
    const faults = new Map<string, SingleFault>();
    yield await run(survey(occasion, (some) => some.map((fault) => faults.set(fault.name, fault))));
    for (const fault of faults.values()) if (only.test(`${fault.name} ${occasion}`)) yield await run(fault);
  }
}

const NO_FAULT = 'nothing fails';

/** Strikes nothing, and reports the faults that could strike and leave a healthy majority. */
function survey(occasion: Occasion, report: (faults: readonly SingleFault[]) => unknown): SingleFault {
  const arm: SingleFault['arm'] = ({ nats, members, regions }, onStruck) => {
    nats.delaysOf = (message) => void report(messageFaults(kindOf(message)));
    for (const { name, disk } of members.slice(0, occasion === 'while the home restarts' ? 1 : 3)) {
      disk.hangs = (call) => {
        report(diskFaults(name, call));
        return false;
      };
    }
    if (occasion === 'in steady traffic') report(lastingFaults(regions !== undefined));
    report(nats.sockets.map(({ process }) => reset(process.name)));
    onStruck();
  };
  return { name: NO_FAULT, arm };
}

function lastingFaults(hasRegions: boolean): SingleFault[] {
  const members = ['n1', 'n2', 'n3'];
  return [
    deafClient('c1'),
    ...members.map(crash),
    ...members.flatMap((from) => members.flatMap((to) => (from === to ? [] : oneWayLink(from, to)))),
    ...(hasRegions ? members.flatMap(linkFaults) : []),
  ];
}

function sceneOf(occasion: Occasion, fault: SingleFault): Scene {
  return async (world, client) => {
    const { recorder } = world;
    while (world.clients.length < 3) await world.addClient();
    // The members first learn of each other's regions, and compare their journals.
    await sleep(2_500);
    const traffic = await startTraffic(world, OPERATIONS_PER_SECOND, fault.isHiddenFromMembers ? ['>'] : ['>', 'a.*']);
    await sleep(500);
    let struckMs: number | undefined;
    fault.arm(world, () => {
      struckMs ??= performance.now();
    });
    await OCCASIONS[occasion](world, client);
    if (!(await until(() => struckMs !== undefined, 5_000))) recorder.flag('the fault strikes', fault.name);
    world.nats.delaysOf = undefined;
    if (fault.name === NO_FAULT) await world.heal();
    await check(world, traffic, termsOf(world, occasion, fault, struckMs));
    if (fault.name === NO_FAULT && occasion === 'in steady traffic') await checkCalm(world, traffic);
  };
}

function termsOf({ regions }: ServiceWorld, occasion: Occasion, fault: SingleFault, struckMs = 0): Terms {
  const isIsolated = (name: string) =>
    fault.isolates !== undefined && regions?.of(name) === regions?.of(fault.isolates);
  const outage = { fromMs: struckMs, toMs: struckMs + CUT_MS };
  return {
    endsWithinMs: fault.endsWithinMs ?? (occasion === 'in steady traffic' ? ENDS_WITHIN_MS : MOVING_MS),
    watchedWithinMs: WATCHED_WITHIN_MS,
    // Across a cut, a gap may come only once the member is back.
    outagesOf: (name) => (isIsolated(name) ? [outage] : []),
  };
}

async function check({ nats, recorder }: ServiceWorld, traffic: Traffic, terms: Terms): Promise<void> {
  const begun = traffic.clients.flatMap(({ operations }) => operations);
  await traffic.check(terms);
  const unannounced = () => begun.filter(({ name, hasWon }) => hasWon && !nats.announcements.has(name));
  await until(() => unannounced().length === 0, WATCHED_WITHIN_MS);
  for (const { name } of unannounced()) recorder.flag(IS_ANNOUNCED, 'no member did', name);
}

async function checkCalm({ nats, recorder }: ServiceWorld, { clients }: Traffic): Promise<void> {
  const property = 'without faults, each decision is announced once and there is no gap';
  await sleep(WATCHED_WITHIN_MS);
  for (const [name, ballots] of nats.announcements) {
    // A call that races with the first write can get the same value chosen again, at a higher ballot.
    const calls = recorder.calls.filter(({ register }) => register === name).length;
    const timesMax = calls > 1 ? new Set(ballots).size : 1;
    if (ballots.length > timesMax) recorder.flag(property, `at ${ballots.join(', ')}`, name);
  }
  for (const { name, watched } of clients) {
    if (watched.some(({ gapsMs }) => gapsMs.length > 0)) recorder.flag(property, `${name} got a gap`);
  }
}
