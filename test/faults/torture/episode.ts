import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Undo } from '../../support/undo.ts';
import { Dice } from '../simulation/dice.ts';
import type { Violation } from '../simulation/history/history.ts';
import { check } from '../simulation/service/clients/checker.ts';
import { recordDecisions, startLoad } from '../simulation/service/clients/load.ts';
import { PlainClient } from '../simulation/service/clients/plain-client.ts';
import { Readers } from '../simulation/service/clients/readers.ts';
import type { Recorder } from '../simulation/service/clients/recorder.ts';
import { Registers } from '../simulation/service/clients/registers.ts';
import { settleAll } from '../simulation/service/clients/settle.ts';
import { type BuildOptions, type Built, build } from './build.ts';
import type { Capabilities } from './capabilities.ts';
import { loseADisk } from './disk-loss.ts';
import { Counts, Log } from './log.ts';
import { RIGHT_PASSWORD } from './nats.ts';
import { torment } from './nemesis.ts';
import { explain } from './report.ts';
import type { SingleFault } from './single-faults.ts';
import { checkStream, createStream } from './stream.ts';
import { SLOW_MS, Traffic } from './traffic.ts';
import type { World } from './world.ts';

export interface EpisodeOptions {
  /** Draws the faults, and what clients do. What comes of them also depends on how fast this machine is just now. */
  readonly seed: number;
  /** For how long faults and clients go on. */
  readonly lastsMs: number;
  readonly members: number;
  readonly servers: BuildOptions['servers'];
  readonly capabilities: Capabilities;
  readonly print: (line: string) => void;
  readonly signal: AbortSignal;
  /** Is added to the time within which each operation must end and be watched. */
  readonly slackMs: number;
  /** Makes the episode a quiet one, with steady traffic and only this fault. */
  readonly fault?: SingleFault;
  /** In place of the random faults, the steady traffic, the retirements and the readers: what happens in this episode. */
  readonly script?: (world: World) => Promise<void>;
}

export interface Episode {
  readonly seed: number;
  readonly tookMs: number;
  readonly operations: Counts;
  readonly faults: Counts;
  readonly registers: number;
  readonly publications: number;
  readonly violations: readonly Violation[];
  /** Where its files were kept; undefined when it was as it should be, and they were not. */
  readonly kept: string | undefined;
}

export const CONNECTIONS = 3;
const CLIENTS_EACH = 4;
/** The steady operations of each connection. A storm has other load too, and they pile up during its outages. */
const QUIET_PER_SECOND = 10;
const STORMY_PER_SECOND = 3;
/** The time for which a quiet episode has traffic before its fault, and after it until the checker begins. */
const BEFORE_FAULT_MS = 2_000;
const AFTER_FAULT_MS = 5_000;

/** The parts of an episode whose cluster has been built. */
interface Stage extends Built {
  readonly traffic: Traffic;
  readonly operations: Counts;
  readonly dice: Dice;
  readonly undo: Undo;
}

/** Builds a fresh cluster, brings a storm or a single fault, and checks all that clients saw. */
export async function runEpisode(options: EpisodeOptions): Promise<Episode> {
  const { seed, members, servers, capabilities, signal } = options;
  const startedMs = performance.now();
  const directory = await mkdtemp(join(tmpdir(), `stele-torture-${seed}-`));
  const log = new Log(options.print);
  const faults = new Counts();
  const dice = new Dice(seed);
  const undo = new Undo();
  let isFine = false;
  try {
    const sizes = { members, servers, connections: CONNECTIONS };
    const parts = { directory, dice: dice.fork(), log, faults, capabilities, signal };
    const built = await build({ ...sizes, ...parts }, undo);
    const { world } = built;
    const { recorder, observer } = world.options;
    recordDecisions(observer, recorder);
    const traffic = new Traffic(built, new Dice(seed), options.slackMs);
    undo.add(() => traffic.stop());
    const operations = new Counts();
    const stage = { ...built, traffic, operations, dice, undo };
    await (options.fault === undefined ? runStorm(stage, options) : runQuiet(stage, options.fault));
    const violations = [...world.options.violations, ...check(recorder)];
    isFine = violations.length === 0;
    if (!isFine) await keep(directory, log, violations, recorder);
    const kept = isFine ? undefined : directory;
    const tookMs = performance.now() - startedMs;
    const registers = new Set(recorder.calls.map(({ register }) => register)).size;
    const totals = { registers, publications: recorder.publications.length };
    operations.addAll(countOperations(recorder));
    for (const { gapsMs } of traffic.clients.flatMap(({ watched }) => watched)) {
      operations.add('gap at a watch', gapsMs.length);
    }
    return { seed, tookMs, operations, faults, violations, kept, ...totals };
  } finally {
    await undo.all();
    // One that failed, or was not brought to its end, says where what is left of it lies.
    if (isFine) await rm(directory, { recursive: true, force: true });
    else {
      await writeFile(join(directory, 'episode.log'), `${log.lines.join('\n')}\n`);
      log.say(`kept ${directory}`);
    }
  }
}

/** There is no stream and no other load, because their repairs and timeouts would hide what the fault does. */
async function runQuiet({ world, traffic }: Stage, { name, endsWithinMs, strike }: SingleFault): Promise<void> {
  await world.untilServing();
  await traffic.start(QUIET_PER_SECOND);
  await world.wait(BEFORE_FAULT_MS);
  world.say(name);
  world.count(name);
  await strike(world, async () => {
    await world.wait(AFTER_FAULT_MS);
    world.options.violations.push(...(await traffic.check(endsWithinMs)));
  });
  await heal(world);
  traffic.stop();
}

/** Brings faults under load. Then it settles what is unknown, and reads all registers and the stream. */
async function runStorm(stage: Stage, { seed, lastsMs, script }: EpisodeOptions): Promise<void> {
  const { world, connections, operations, dice, undo } = stage;
  const { recorder, observer, servers } = world.options;
  await createStream(world);
  await world.untilServing();
  const registers = new Registers(`t${seed}`, dice.fork());
  const retires = script === undefined;
  const readers = new Readers(registers.prefix, new Dice(seed), recorder);
  undo.add(() => readers.stop());
  if (retires) readers.start(connections);
  const load = startLoad({ connections, clientsEach: CLIENTS_EACH, dice: dice.fork(), registers, recorder, retires });
  try {
    await (script === undefined ? bringFaults(stage, lastsMs, dice.fork()) : script(world));
    await heal(world);
  } finally {
    await load.stop();
  }
  await Promise.all(load.applications.map((application) => application.settle()));
  const client = new PlainClient({ name: 'settle', nats: observer, dice: dice.fork(), registers, recorder });
  await settleAll(client, recorder, registers.names);
  world.say(`settled the unknown writes, and read ${registers.names.length} registers back`);
  await Promise.all(load.applications.map((application) => application.endWaits()));
  await checkStream(world, registers.names);
  if (!retires) return;
  await readers.check(servers.kills > 0);
  operations.add('decision at a reader of the stream', readers.received);
}

/** Brings two spells of random faults with at most one lost disk, and checks each operation in the calm after each. */
async function bringFaults({ world, traffic }: Stage, lastsMs: number, dice: Dice): Promise<void> {
  const { violations, hosts } = world.options;
  const spell = async (faults: () => Promise<void>) => {
    // What is broken already tells nothing more by being broken further.
    if (violations.length > 0) return;
    await traffic.excusing(() => faults().then(() => heal(world)));
    violations.push(...(await traffic.check(SLOW_MS)));
  };
  const before = dice.between(0.4, 0.6);
  await traffic.start(STORMY_PER_SECOND);
  await spell(() => torment(world, dice.fork(), lastsMs * before));
  await spell(async () => {
    if (dice.chance(0.9)) await loseADisk(world, dice.fork());
    await torment(world, dice.fork(), lastsMs * (1 - before));
  });
  if (dice.chance(0.5)) {
    await spell(async () => {
      world.say('all members: SIGKILL, to see what they read from their disks');
      world.count('kill -9 of all members');
      for (const host of hosts) await host.kill();
    });
  }
  traffic.stop();
}

/** Every wire and server is well, and every member that may run does, and serves. */
async function heal(world: World): Promise<void> {
  const { wires, servers, hosts } = world.options;
  for (const { lines } of wires) for (const wire of lines) wire.heal();
  servers.gateways?.heal();
  await servers.setMemberPassword(RIGHT_PASSWORD);
  for (const index of servers.ports.keys()) await servers.start(index);
  world.giveBack(hosts);
  await world.untilServing();
  world.say('fair weather: all members that may run serve');
}

function countOperations({ calls, retirements }: Recorder): Counts {
  const counts = new Counts();
  for (const { kind, outcome, isRetired } of calls)
    counts.add(`${kind} ${outcome ?? 'not answered'}${isRetired ? ', retired' : ''}`);
  for (const { outcome } of retirements) counts.add(`retire: ${outcome}`);
  return counts;
}

async function keep(directory: string, log: Log, violations: readonly Violation[], recorder: Recorder) {
  const text = [...explain(violations, recorder), '', ...log.lines].join('\n');
  await writeFile(join(directory, 'report.txt'), `${text}\n`);
  const lines = [...recorder.calls, ...recorder.publications, ...recorder.retirements].map((entry) =>
    JSON.stringify(entry),
  );
  await writeFile(join(directory, 'history.jsonl'), `${lines.join('\n')}\n`);
  for (const line of explain(violations, recorder)) log.say(line);
}
