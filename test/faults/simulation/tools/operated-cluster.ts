import { changeMembers } from '../../../../src/cli/admin/change/change.ts';
import { type ChangeKind, needsLearner } from '../../../../src/cli/admin/change/checks.ts';
import { createRegisters, type RegisterClient } from '../../../../src/client/index.ts';
import { subjectsOf } from '../../../../src/common/contract/subjects.ts';
import { sleep } from '../../../../src/common/timing/timers.ts';
import { NO_EPOCH, peersIn } from '../../../../src/protocol/epochs.ts';
import { copyOf, type Disk, emptyDisk } from '../disk.ts';
import type { Rule } from '../history/history.ts';
import { covers, ulidOf } from '../history/retirement.ts';
import { until } from '../service/clients/sleep.ts';
import { Machine } from './machine.ts';
import { OBSERVER, PREFIX, type ToolsWorld } from './tools-world.ts';

/** The copies of all disks at one instant, and the operations that had won by then, by register. */
export interface Snapshot {
  readonly disks: readonly Disk[];
  readonly won: ReadonlyMap<string, string>;
}

export interface History {
  /** The number of members at first. */
  readonly size: number;
  readonly steps: number;
  readonly hasObserver: boolean;
}

const SCOPES = ['plain', 'strict', 'wide'] as const;
const RECOVERY_MAX_MS = 30_000;
/** Long enough for members to save what they know of each other, and for the observer to follow. */
export const REST_MS = 2_500;

/** The library remembers writes for the life of the real process, so no two runs may use the same operation ids. */
let operations = 0;

/** A cluster with the default name, and all that an operator and the clients may rightly do to it. */
export class OperatedCluster {
  readonly world: ToolsWorld;
  readonly registers: RegisterClient;
  readonly snapshots: Snapshot[] = [];
  readonly won = new Map<string, string>();
  members: Machine[];
  observer: Machine | undefined;
  readonly #tag: string;
  readonly #rules: Rule[] = [];
  #disks = 0;
  #writes = 0;

  /** @param tag tells the stores of two clusters apart. */
  constructor(world: ToolsWorld, tag: string, size: number) {
    this.world = world;
    this.#tag = tag;
    this.registers = createRegisters(world.connection);
    const members = Array.from({ length: size }, (_, at) => `n${at + 1}`);
    this.members = members.map((member) => new Machine(world, this.#newDisk(member, members)));
  }

  get machines(): Machine[] {
    return [...this.members, ...(this.observer === undefined ? [] : [this.observer])];
  }

  isRetired(name: string): boolean {
    return this.#rules.some((rule) => covers(rule, name));
  }

  /** Starts the cluster, and takes it through some random steps, with a snapshot after each. */
  async live({ steps, hasObserver }: History): Promise<void> {
    const { dice } = this.world;
    await this.#startAll();
    await this.write();
    if (hasObserver) this.observer = this.#startLearner(OBSERVER);
    await this.#snapshot();
    for (let step = 0; step < steps; step += 1) {
      await dice.pick([() => this.change(), () => this.change(), () => this.retire(), () => this.#restart()])();
      await this.write();
      await this.#snapshot();
    }
  }

  /** Writes some new registers at once. A damaged cluster may fail to. */
  async write(): Promise<void> {
    const { dice } = this.world;
    const writeOne = async () => {
      this.#writes += 1;
      operations += 1;
      const scope = dice.pick(SCOPES);
      const name = `${scope}.${scope === 'plain' ? this.#writes : ulidOf(Date.now(), this.#writes)}`;
      const opId = String(operations).padStart(9, '0');
      const written = await this.registers.write(name, this.#tag, { opId }).catch(() => undefined);
      if (written?.outcome === 'won') this.won.set(name, opId);
    };
    for (let round = 0; round < 3; round += 1) await Promise.all(Array.from({ length: 1 + dice.below(3) }, writeOne));
  }

  /** Adds a rule of any kind. */
  async retire(): Promise<void> {
    const { dice, connection } = this.world;
    const name = dice.pick(SCOPES);
    const before = Date.now() - dice.below(2 * REST_MS);
    const ofScope: Rule =
      name === 'plain'
        ? { kind: 'number', name, stem: '', before: 1 + dice.below(this.#writes) }
        : { kind: 'time', name, before, isStrict: name === 'strict' };
    const rule: Rule = dice.chance(0.25) ? { kind: 'name', name: dice.pick([...this.won.keys()]) } : ofScope;
    this.#rules.push(rule);
    const request = JSON.stringify({
      ...(rule.kind === 'number' && { before: rule.before }),
      ...(rule.kind === 'time' && { before: new Date(before).toISOString(), strict: rule.isStrict }),
    });
    const answer = await connection.request(subjectsOf(PREFIX).retireOf(rule.name), request, {
      timeout: RECOVERY_MAX_MS,
    });
    this.world.check(
      'a sound cluster takes a rule',
      answer.json<{ outcome: string }>().outcome === 'retired',
      answer.string(),
    );
  }

  /** Makes any valid change of members, as `stele members` does. */
  async change(): Promise<void> {
    const { dice, connection } = this.world;
    const { length } = this.members;
    const kinds: ChangeKind[] =
      length === 1 ? ['add'] : ['replace', 'replace', 'home', 'remove', length < 5 ? 'add' : 'remove'];
    const kind = dice.pick(kinds);
    const candidates = this.members.filter(({ name, disk }) => kind !== 'home' || name !== disk.members[0]);
    const old = kind === 'add' ? undefined : dice.pick(candidates);
    const name = old?.name ?? `n${this.#disks + 1}`;
    this.world.note(`${kind} ${name}`);
    const learners = needsLearner(kind) ? [this.#startLearner(name)] : [];
    await changeMembers(connection, kind, name, { prefix: PREFIX, timeoutMs: RECOVERY_MAX_MS, tell: () => undefined });
    if (kind === 'home') return;
    await sleep(REST_MS);
    old?.kill();
    this.members = [...this.members.filter((member) => member !== old), ...learners];
  }

  async #restart(): Promise<void> {
    this.world.dice.pick(this.machines).kill();
    if (this.members.length > 2) await this.write();
    await this.#startAll();
  }

  async #startAll(): Promise<void> {
    for (const machine of this.machines) machine.start();
    const serve = await until(() => this.machines.every(({ serves }) => serves), RECOVERY_MAX_MS);
    if (!serve) throw new Error('A sound cluster does not serve.');
  }

  async #snapshot(): Promise<void> {
    await sleep(REST_MS);
    this.snapshots.push({ disks: this.machines.map(({ disk }) => copyOf(disk)), won: new Map(this.won) });
  }

  #startLearner(member: string): Machine {
    const replicas = this.members.map(({ disk }) => disk);
    const peers = new Map(peersIn({ replicas }, member, new Map()));
    const disk = this.#newDisk(member, replicas[0]?.members ?? []);
    const machine = new Machine(this.world, { ...disk, epoch: NO_EPOCH, isSealed: true, enrolled: true, peers });
    machine.start();
    return machine;
  }

  #newDisk(member: string, members: readonly string[]): Disk {
    this.#disks += 1;
    return emptyDisk({ cluster: 'stele', member, members }, `${this.#tag}${this.#disks}-of-${member}`);
  }
}
