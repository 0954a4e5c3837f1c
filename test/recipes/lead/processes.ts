import { once } from 'node:events';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { createRegisters, SteleError } from '../../../src/index.ts';
import { Dice } from '../../faults/simulation/dice.ts';
import { type Child, startChild } from '../../faults/torture/children.ts';
import { type Cluster, startCluster } from '../../support/cluster.ts';
import { nodeArguments } from '../../support/command.ts';
import { Undo } from '../../support/undo.ts';
import { openWire, type Wire } from '../../support/wire.ts';
import { SETTLES, SOMEBODY_LEADS, type Stint, type Violation, violationsIn } from './checker.ts';

/* The checker of the simulation, for processes with a real NATS server and real members. Their clocks do not drift. */

const ELECTION_NAME = 'billing';
const LEASES_MS = [1_000, 2_000];
/** It allows for a busy machine. The simulation and the benchmark check the times of the manual. */
const SUCCESSOR_WITHIN_MS = 60_000;
/** A machine that needs longer to start a cluster cannot keep short leases, so they grow by that factor. */
const QUIET_START_MS = 3_000;
const SLOWNESS_MAX = 5;

const nowMs = () => Number(process.hrtime.bigint()) / 1e6;

/** A process of `children/candidate.ts`, behind a link that can fail. */
class CandidateProcess {
  readonly wire: Wire;
  readonly leaseMs: number;
  readonly stints: Stint[] = [];
  /** Resolves once it has ended, with what it printed on stderr. */
  readonly ended: Promise<string>;
  isAlive = true;
  readonly #child: Child;
  #killedMs = Infinity;

  constructor(wire: Wire, leaseMs: number) {
    const args = [
      ...nodeArguments(join(import.meta.dirname, 'children/candidate.ts')),
      wire.url,
      ELECTION_NAME,
      `${leaseMs}`,
    ];
    this.wire = wire;
    this.leaseMs = leaseMs;
    this.#child = startChild(process.execPath, args, { stdio: ['ignore', 'pipe', 'pipe'] });
    const { stdout, stderr } = this.#child.process;
    let said = '';
    stderr?.on('data', (text) => (said += text));
    if (stdout !== null) createInterface(stdout).on('line', (line) => this.#hear(JSON.parse(line)));
    this.ended = once(this.#child.process, 'close').then(() => {
      this.isAlive = false;
      for (const stint of this.stints) stint.toMs = Math.min(stint.toMs, this.#killedMs);
      return said;
    });
  }

  signal(signal: NodeJS.Signals): void {
    this.#child.process.kill(signal);
    if (signal === 'SIGKILL') this.#killedMs = Math.min(this.#killedMs, nowMs());
  }

  #hear({ type, epoch, fromMs, atMs }: { type: string; epoch: number; fromMs: number; atMs: number }): void {
    const stint = this.stints.at(-1);
    const candidate = `process ${this.#child.pid}`;
    if (type === 'began') this.stints.push({ candidate, epoch, fromMs: atMs, toMs: Infinity, pauses: [] });
    if (type === 'paused') stint?.pauses.push({ fromMs, toMs: atMs + this.leaseMs / 20 });
    if (type === 'ended' && stint !== undefined) stint.toMs = atMs;
  }
}

interface Stage {
  readonly cluster: Cluster;
  readonly dice: Dice;
  readonly leader: CandidateProcess;
  readonly epoch: number;
  /** Waits until the work of a later epoch has begun. */
  readonly untilReplaced: () => Promise<unknown>;
}

/** Each strikes the leader or what it depends on, and is undone when it resolves. */
const FAULTS: Readonly<Record<string, (stage: Stage) => Promise<unknown>>> = {
  'kill -9': ({ leader, untilReplaced }) => {
    leader.signal('SIGKILL');
    return untilReplaced();
  },
  shutdown: ({ leader, untilReplaced }) => {
    leader.signal('SIGTERM');
    return untilReplaced();
  },
  freeze: async ({ leader, untilReplaced }) => {
    leader.signal('SIGSTOP');
    await untilReplaced();
    leader.signal('SIGCONT');
  },
  'cut link': async ({ leader, untilReplaced }) => {
    leader.wire.cut();
    await untilReplaced();
    leader.wire.heal();
  },
  'lost answers': async ({ leader, untilReplaced }) => {
    leader.wire.set({}, { held: true });
    await untilReplaced();
    leader.wire.heal();
  },
  'slow link': async ({ leader, dice }) => {
    leader.wire.hold();
    await sleep(dice.between(0, leader.leaseMs));
    leader.wire.heal();
  },
  'crash of the home': async ({ cluster, dice }) => {
    await cluster.kill('n1');
    await sleep(dice.between(0, 1_000));
    cluster.start('n1');
  },
  'restart of NATS': ({ cluster, dice }) => cluster.restartNats(() => sleep(dice.between(0, 1_000))),
  retiring: ({ cluster, epoch }) =>
    createRegisters(cluster.connection)
      .retire(ELECTION_NAME, { before: `epoch-${epoch}` })
      .catch((error: unknown) => (SteleError.is(error) ? undefined : Promise.reject(error))),
};

/**
 * Brings each fault once to three candidates, in an order that the seed gives, and checks their work.
 * @param only selects faults by their names.
 */
export async function playWithProcesses(seed: number, only = /./, tell?: (line: string) => void) {
  const undo = new Undo();
  const dice = new Dice(seed);
  const candidates: CandidateProcess[] = [];
  const violations: Violation[] = [];
  const stints = () => candidates.flatMap((one) => one.stints).sort((a, b) => a.fromMs - b.fromMs);
  let slowness = 1;
  const leaderAfter = async (epoch: number, port: number) => {
    for (const endMs = nowMs() + SUCCESSOR_WITHIN_MS; nowMs() < endMs; await sleep(20)) {
      if (candidates.filter(({ isAlive }) => isAlive).length < 3)
        candidates.push(new CandidateProcess(await openWire(port, undo), slowness * dice.pick(LEASES_MS)));
      const last = stints().at(-1);
      const leader = candidates.find((one) => last?.toMs === Infinity && one.stints.includes(last));
      if (leader !== undefined && last !== undefined && last.epoch > epoch) return { leader, epoch: last.epoch };
    }
    violations.push({ property: SOMEBODY_LEADS, detail: `Nobody led after epoch ${epoch}.` });
    return undefined;
  };
  try {
    const startedMs = nowMs();
    const cluster = await startCluster();
    undo.add(() => cluster.stop());
    await cluster.ready();
    slowness = Math.min(SLOWNESS_MAX, Math.ceil((nowMs() - startedMs) / QUIET_START_MS));
    tell?.(`leases of ${LEASES_MS.map((leaseMs) => slowness * leaseMs)} ms`);
    const port = Number(new URL(cluster.url).port);
    for (const [name, fault] of dice.shuffle(Object.entries(FAULTS).filter(([key]) => only.test(key)))) {
      const term = await leaderAfter(0, port);
      if (term === undefined) break;
      tell?.(`${name}, in epoch ${term.epoch}`);
      await fault({ cluster, dice, ...term, untilReplaced: () => leaderAfter(term.epoch, port) });
      await sleep(dice.between(100, 400));
    }
    await leaderAfter(0, port);
  } finally {
    for (const candidate of candidates) candidate.signal('SIGKILL');
    for (const { ended } of candidates) if (await ended) violations.push({ property: SETTLES, detail: await ended });
    await undo.all();
  }
  return { stints: stints(), violations: [...violations, ...violationsIn(stints())] };
}
