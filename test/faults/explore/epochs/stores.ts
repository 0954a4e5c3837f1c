import { nextIncarnation } from '../../../../src/protocol/ballot.ts';
import type { Adopt } from '../../../../src/protocol/epochs.ts';
import type { Reply, Request } from '../../../../src/protocol/messages.ts';
import { type RegisterState, registerOfEpoch, UNTOUCHED } from '../../../../src/protocol/register.ts';
import { NAME } from '../config.ts';
import { Interner } from '../interner.ts';
import { keyOfRequest } from '../keys.ts';
import { Memo } from '../memo.ts';
import { firstIncarnation, type ModelConfig, NOWHERE, storesOf } from './config.ts';
import { keyOfStore, type Sent, type StoreRecord, withSaid } from './records.ts';
import type { Rules } from './rules.ts';

/** Everything that a store can do by itself or when it is asked, on numbered records. */
export class Stores {
  readonly records = new Interner<StoreRecord>(keyOfStore);
  readonly sent = new Interner<Sent>(({ epoch, by, request }) => `${epoch} ${by} ${keyOfRequest(request)}`);
  readonly #rules: Rules;
  readonly #delivered = new Memo((store) => new Memo((sent) => this.#deliver(store, sent)));

  constructor(rules: Rules) {
    this.#rules = rules;
  }

  initial(config: ModelConfig): readonly number[] {
    const [first] = config.epochs;
    return storesOf(config).map((storeId) => {
      const epoch = first?.wanted.flat().includes(storeId) ? 0 : NOWHERE;
      const incarnation = firstIncarnation(config, storeId);
      const empty = { register: UNTOUCHED, election: UNTOUCHED, adoptedFor: NOWHERE, said: [] };
      const flags = { isSealed: false, isMarked: false, isLost: false, hasLeft: false };
      return this.records.numberOf({ storeId, epoch, incarnation, ...empty, ...flags });
    });
  }

  /** Gives a store a request from the network: it changes, saves and replies. */
  deliver(store: number, sent: number): number {
    return this.#delivered.get(store).get(sent);
  }

  /** What a store answers now, without any change of its own. */
  answer(record: StoreRecord, request: Request): Reply | null {
    return this.#votes(record) ? this.#verdict(record, request).reply : null;
  }

  /** A store takes over something that is not answered, such as a decision. */
  take(record: StoreRecord, request: Request | Adopt): StoreRecord {
    return this.#with(record, request.name, this.#verdict(record, request).state);
  }

  enter(record: StoreRecord, epoch: number): number {
    const incarnation = this.#rules.raisesIncarnation ? nextIncarnation(record.incarnation) : record.incarnation;
    const entered = { ...record, epoch, incarnation, isSealed: false, election: UNTOUCHED, adoptedFor: NOWHERE };
    return this.numberOf(entered);
  }

  /** Its disk is lost: it never says anything again. */
  lose(record: StoreRecord): number {
    return this.records.numberOf({ ...record, isLost: true });
  }

  /** It has stopped, and its disk is given away. */
  leave(record: StoreRecord): number {
    return this.records.numberOf({ ...record, hasLeft: true });
  }

  /** Numbers a record, with the votes in it that others may have heard of by now. */
  numberOf(record: StoreRecord): number {
    let { said } = record;
    for (const name of [NAME, registerOfEpoch(record.epoch + 1)]) {
      const reply = this.answer(record, { type: 'query', name });
      if (reply?.type === 'held' && reply.accepted !== null) said = withSaid(said, { epoch: record.epoch, reply });
    }
    return this.records.numberOf(said === record.said ? record : { ...record, said });
  }

  #deliver(store: number, sent: number): number {
    const record = this.records.get(store);
    const { request, epoch } = this.sent.get(sent);
    if (!this.#votes(record) || !this.#rules.isOfEpoch(record.epoch, { epoch })) return store;
    const { state, reply } = this.#verdict(record, request);
    const after = this.#with(record, request.name, state);
    const isPromise = reply?.type === 'promised';
    return this.numberOf(isPromise ? { ...after, said: withSaid(after.said, { epoch: record.epoch, reply }) } : after);
  }

  #votes({ epoch, isLost, hasLeft }: StoreRecord): boolean {
    return !isLost && !hasLeft && this.#rules.mayVote(epoch !== NOWHERE, true);
  }

  #verdict(record: StoreRecord, request: Request | Adopt) {
    const state = request.name === NAME ? record.register : record.election;
    const { onRequest, onSealedRequest } = this.#rules;
    // Members send no request to adopt; a store that does so without a seal is a seeded bug.
    if (record.isSealed || request.type === 'adopt') return onSealedRequest(state, request);
    return onRequest(state, request);
  }

  #with(record: StoreRecord, name: string, state: RegisterState): StoreRecord {
    return name === NAME ? { ...record, register: state } : { ...record, election: state };
  }
}
