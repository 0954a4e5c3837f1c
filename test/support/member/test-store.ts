import { DamagedBlockError } from '../../../src/common/contract/damaged-block.ts';
import type { Pull } from '../../../src/common/formats/journal.ts';
import { JournalPages } from '../../../src/node/follow/journal-pages.ts';
import type { Source } from '../../../src/node/follow/source.ts';
import { onBatch, type Verdict } from '../../../src/protocol/acceptor.ts';
import { type Adopt, onSealedRequest, type Replica } from '../../../src/protocol/epochs.ts';
import { onReserve, type Reserve } from '../../../src/protocol/floor.ts';
import type { Credentials } from '../../../src/protocol/membership.ts';
import type { Decide } from '../../../src/protocol/messages.ts';
import { type RegisterState, retirementEntryOf, UNTOUCHED } from '../../../src/protocol/register.ts';
import type { Retirement } from '../../../src/protocol/retirement.ts';
import { encodeEntry } from '../../../src/protocol/retirement-log.ts';
import { MemoryStore } from '../../../src/testing/memory-store.ts';
import { accepted, state } from '../paxos.ts';
import { processOf } from './process.ts';

export const DECISION = accepted('1/n2/1', 'v');
export const PROMISED = state('1/n2/1');
export const VOTED = state('1/n2/1', DECISION);
export const DECIDED = state('1/n2/1', DECISION, true);

/** The state of a register that is decided with these bytes. */
export function decidedWith(value: Uint8Array): RegisterState {
  return { ...DECIDED, accepted: { ...DECISION, proposal: { opId: 'op', value } } };
}

type Taken = Decide | Adopt | Reserve;

/** A store in memory that a test fills, with the shipped pages of its journal. */
export class TestStore extends MemoryStore {
  /** The pulls that it was sent. */
  readonly pulls: Pull[] = [];
  /** Runs before a pull is answered. It may wait, throw, or change the store. */
  onPull: (pull: Pull) => unknown = () => undefined;
  payloadBytesMax = 1_048_576;
  timeMs = 0;

  constructor(member: string, members: readonly string[] = ['n1', 'n2', 'n3']) {
    super(member, members);
  }

  get replica(): Replica {
    return { member: this.identity.member, storeId: this.identity.storeId };
  }

  /** For each page that was pulled, the commit before it. */
  get pagesPulled(): readonly number[] {
    return this.pulls.flatMap(({ names, after }) =>
      names === undefined && after.commit < 2 ** 32 ? after.commit : [],
    );
  }

  readonly credentials = (): Credentials =>
    processOf(this.identity.member, { ...this.replica, epoch: this.identity.epoch, commits: this.commits });

  readonly source: Source = async (pull) => {
    this.pulls.push(pull);
    await this.onPull(pull);
    const { credentials, commits } = this;
    const context = { store: this, transport: this, credentials, wallClock: () => this.timeMs, fail: () => undefined };
    const journalEnd = { commit: commits, openingsAfter: commits, incarnation: 0, opening: 0 };
    return await new JournalPages(context, { journalEnd }).read(pull);
  };

  /** Applies requests as a sealed acceptor does, and saves the changes. */
  readonly take = async (requests: readonly Taken[]): Promise<void> => {
    const apply = (old: RegisterState, request: Taken): Verdict =>
      request.type === 'reserve' ? onReserve(old, request) : onSealedRequest(old, request);
    const { save } = onBatch(this.registersHeld, [requests], apply);
    if (save.length > 0) await this.save(save);
  };

  /** Saves a state for some registers, with one commit for each. */
  async put(after: RegisterState, ...names: string[]): Promise<void> {
    for (const name of names) await this.save([{ name, before: UNTOUCHED, after }]);
  }

  /** Saves the next entry of the log of retirement as decided. A text retires that name. */
  retire(...rules: (Retirement | string)[]): Promise<void> {
    const entry = encodeEntry(rules.map((rule) => (typeof rule === 'string' ? { kind: 'name', name: rule } : rule)));
    return this.put(decidedWith(entry), retirementEntryOf(this.retired.entries + 1));
  }

  /** Makes a register unreadable, as a damaged block does. A copy fails alone, and any other load for good. */
  damageRegister(name: string): void {
    const load = this.load.bind(this);
    const failing = (error: Error) => (names: readonly string[]) =>
      names.includes(name) ? Promise.reject(error) : load(names);
    this.damage = `The block of ${name} is damaged.`;
    this.load = failing(new Error('The store has ended.'));
    this.loadForCopy = failing(new DamagedBlockError(this.damage, 'Replace the store.', 0));
  }

  moveToEpoch(epoch: number): void {
    this.identity = { ...this.identity, epoch };
  }

  /** The states of all registers, by name. */
  get states(): Record<string, RegisterState> {
    return Object.fromEntries(this.registersHeld);
  }
}
