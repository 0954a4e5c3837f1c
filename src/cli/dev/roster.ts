import { join } from 'node:path';
import type { NatsConnection } from 'nats';
import { BadInputError, UnavailableError } from '../../common/contract/errors.ts';
import { DEFAULT_PREFIX } from '../../common/contract/subjects.ts';
import type { Action } from '../../common/formats/recording.ts';
import { majority } from '../../protocol/quorum.ts';
import { makeLearner } from '../admin/change/learner.ts';
import { lookAt, type Present } from '../admin/cluster/present.ts';
import { connectClient } from '../connect/connection.ts';
import { sentenceOf } from '../failure.ts';
import { say } from '../output.ts';
import type { ProcessOf } from '../page/chronicle.ts';
import type { Network } from './network.ts';
import { steleCommand } from './own-command.ts';
import { rememberMembers, storesIn } from './stores.ts';
import { Supervised } from './supervised.ts';

const WHERE = { prefix: process.env.STELE_PREFIX ?? DEFAULT_PREFIX };

/** The members of a development cluster and their processes. Both change when somebody uses `stele members`. */
export class Roster {
  readonly #url: string;
  readonly #dataDir: string;
  readonly #network: Network;
  readonly #processes: Supervised[] = [];
  /** The known stores. A new one that replaces another is not among them. */
  #seen = new Set<string>();
  #members: readonly string[] = [];
  #remembered = '';

  constructor(url: string, dataDir: string, network: Network) {
    this.#url = url;
    this.#dataDir = dataDir;
    this.#network = network;
  }

  /** Starts the members. */
  async start(members: readonly string[]): Promise<void> {
    this.#seen = new Set((await storesIn(this.#dataDir)).keys());
    this.#members = members;
    this.#remembered = String(members);
    for (const id of members) this.#run(id);
  }

  get processes(): readonly Supervised[] {
    return this.#processes;
  }

  get members(): readonly string[] {
    return this.#members;
  }

  get size(): number {
    return this.#members.length;
  }

  /** The number of members whose process runs, or will run again. */
  get able(): number {
    const running = this.#processes.filter(({ pid }) => pid !== undefined).map(({ name }) => name);
    return this.#members.filter((id) => running.includes(id)).length;
  }

  get canHaveQuorum(): boolean {
    return this.able >= majority(this.size);
  }

  /** Starts new stores, and saves the present members for the next `stele dev`. */
  async follow(): Promise<void> {
    await this.#runNew();
    const connection = await connectClient({ nats: this.#url }, 'stele dev').catch(() => undefined);
    if (connection === undefined) return;
    try {
      const present = await lookAt(connection, WHERE);
      await this.#remember(present);
      await this.#replaceLost(connection);
    } catch (error) {
      // While nobody answers, nothing has changed.
      if (!(error instanceof UnavailableError)) throw error;
    } finally {
      await connection.close();
    }
  }

  /** Runs an action of the page on a member. */
  async act(type: Action['type'], target: string | undefined): Promise<void> {
    const member = this.#processes.findLast(({ name }) => name === target);
    if (member === undefined) throw new BadInputError(`There is no member ${target} here. Nothing was done.`);
    switch (type) {
      case 'kill':
        return member.halt();
      case 'restart':
        return member.restart();
      case 'pause':
        return member.pause();
      case 'resume':
        return member.resume();
      case 'cut':
        return await this.#network.cut(member.name);
      case 'heal':
        return await this.#network.heal(member.name);
      default:
        throw new BadInputError(`A running cluster cannot do this: ${type}. Nothing was done.`);
    }
  }

  readonly processOf: ProcessOf = (id) => this.#processes.findLast(({ name }) => name === id)?.state;

  #run(id: string): void {
    this.#network.admit([id]).catch((error: unknown) => say(`NATS did not admit ${id}: ${sentenceOf(error)}`));
    const flags = ['--data', join(this.#dataDir, id), '--nats', this.#network.urlFor(id, this.#url)];
    this.#processes.push(new Supervised(id, ['node', ...flags, '--http', '127.0.0.1:0', '--log-format', 'text']));
  }

  async #runNew(): Promise<void> {
    for (const [store, id] of await storesIn(this.#dataDir)) {
      if (this.#seen.has(store)) continue;
      this.#seen.add(store);
      this.#run(id);
    }
  }

  /** Creates and starts a learner for each member whose directory was deleted. */
  async #replaceLost(connection: NatsConnection): Promise<void> {
    const there = new Set((await storesIn(this.#dataDir)).values());
    const hasEnded = (id: string) => this.#processes.every(({ name, pid }) => name !== id || pid === undefined);
    for (const member of this.#members.filter((id) => !there.has(id) && hasEnded(id))) {
      await makeLearner(connection, WHERE, { member, dataDir: join(this.#dataDir, member) });
      say(
        `${member} has lost its store. A new one copies the registers of the others, and has no vote until you run:\n  ${steleCommand()} members replace ${member} --nats ${this.#url}`,
      );
      await this.#runNew();
    }
  }

  async #remember(present: Present): Promise<void> {
    this.#members = present.members.map(({ member }) => member);
    const ids = [...new Set([...this.#members, ...present.learners.map(({ member }) => member)])];
    if (String(ids) === this.#remembered) return;
    await rememberMembers(this.#dataDir, ids);
    this.#remembered = String(ids);
  }
}
