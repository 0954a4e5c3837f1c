import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Dice } from '../simulation/dice.ts';
import type { Violation } from '../simulation/history/history.ts';
import { judge } from '../simulation/service/clients/judge.ts';
import { recordDecisions, startLoad } from '../simulation/service/clients/load.ts';
import { PlainClient } from '../simulation/service/clients/plain-client.ts';
import { Readers } from '../simulation/service/clients/readers.ts';
import type { Recorder } from '../simulation/service/clients/recorder.ts';
import { Registers } from '../simulation/service/clients/registers.ts';
import { settleAll } from '../simulation/service/clients/settle.ts';
import { Undo } from '../support/undo.ts';
import { type BuildOptions, build } from './build.ts';
import type { Capabilities } from './capabilities.ts';
import { loseADisk } from './disk-loss.ts';
import { Counts, Log } from './log.ts';
import { RIGHT_PASSWORD } from './nats.ts';
import { torment } from './nemesis.ts';
import { explain } from './report.ts';
import { createStream, judgeStream } from './stream.ts';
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
  /** In place of the random faults, the retirements and the readers: what happens in this episode. */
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

const CONNECTIONS = 3;
const CLIENTS_EACH = 4;

/** A fresh cluster, faults with load, at most one lost disk, then fair weather, and a look at all that was seen. */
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
    const { world, connections } = await build({ ...sizes, ...parts }, undo);
    const { recorder, observer } = world.options;
    recordDecisions(observer, recorder);
    await createStream(world);
    await world.untilServing();
    const registers = new Registers(`t${seed}`, dice.fork());
    const retires = options.script === undefined;
    const readers = new Readers(registers.prefix, new Dice(seed), recorder);
    undo.add(() => readers.stop());
    if (retires) readers.start(connections);
    const load = startLoad({ connections, clientsEach: CLIENTS_EACH, dice: dice.fork(), registers, recorder, retires });
    try {
      await (options.script ?? bringFaults(options.lastsMs, dice.fork()))(world);
      await heal(world);
    } finally {
      await load.stop();
    }
    await Promise.all(load.applications.map((application) => application.settle()));
    const client = new PlainClient({ name: 'settle', nats: observer, dice: dice.fork(), registers, recorder });
    await settleAll(client, recorder, registers.names);
    world.say(`settled the unknown writes, and read ${registers.names.length} registers back`);
    await Promise.all(load.applications.map((application) => application.endWaits()));
    await judgeStream(world, registers.names);
    if (retires) await readers.judge(world.options.servers.kills > 0);
    const violations = [...world.options.violations, ...judge(recorder)];
    isFine = violations.length === 0;
    if (!isFine) await keep(directory, log, violations, recorder);
    const kept = isFine ? undefined : directory;
    const tookMs = performance.now() - startedMs;
    const totals = { registers: registers.names.length, publications: recorder.publications.length };
    const operations = countOperations(recorder);
    if (retires) operations.add('decision at a reader of the stream', readers.received);
    return { seed, tookMs, operations, faults, violations, kept, ...totals };
  } finally {
    await undo.all();
    // One that failed, or was not brought to its end, says where what is left of it lies.
    if (isFine || signal.aborted) await rm(directory, { recursive: true, force: true });
    else log.say(`kept ${directory}`);
  }
}

function bringFaults(lastsMs: number, dice: Dice) {
  return async (world: World) => {
    const before = dice.between(0.4, 0.6);
    await torment(world, dice.fork(), lastsMs * before);
    await heal(world);
    // What is broken already tells nothing more by being broken further.
    if (world.options.violations.length > 0) return;
    if (dice.chance(0.9)) await loseADisk(world, dice.fork());
    await torment(world, dice.fork(), lastsMs * (1 - before));
    if (!dice.chance(0.5)) return;
    await heal(world);
    if (world.options.violations.length > 0) return;
    world.say('all members: SIGKILL, to see what they read from their disks');
    world.count('kill -9 of all members');
    for (const host of world.options.hosts) await host.kill();
  };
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
