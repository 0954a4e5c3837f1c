import { NAME } from '../config.ts';
import { type ModelConfig, memberOf, NOWHERE } from './config.ts';
import { crashed, isAccepted, type StoreRecord } from './records.ts';
import type { Rules } from './rules.ts';
import type { Steps } from './steps.ts';
import type { Tables } from './tables.ts';

/** What happens once a decision was told: stores learn it, and forget it, and readers begin to ask. */
export class Hearing {
  readonly #config: ModelConfig;
  readonly #tables: Tables;
  readonly #rules: Rules;

  constructor(config: ModelConfig, tables: Tables, rules: Rules) {
    this.#config = config;
    this.#tables = tables;
    this.#rules = rules;
  }

  expand(state: Int32Array, steps: Steps): void {
    if (this.#tables.toldIn(state) === undefined) return;
    for (const at of this.#tables.names.keys()) {
      const record = this.#tables.recordIn(state, at);
      if (record.epoch === NOWHERE || record.isLost) continue;
      this.#learn(state, at, record, steps);
      if (this.#config.reads) this.#read(state, record, steps);
    }
  }

  #learn(state: Int32Array, at: number, record: StoreRecord, steps: Steps): void {
    const { stores } = this.#tables;
    const { storeId, epoch, register, isMarked } = record;
    if (isMarked)
      steps.step(() => `${storeId} crashes, and forgets the decision`, [at, stores.numberOf(crashed(record))]);
    const decision = this.#tables.toldIn(state);
    if (register.decided || decision === undefined) return;
    if (this.#config.decides) {
      const sent = stores.sent.numberOf({ epoch, by: '', request: { type: 'decide', name: NAME, decision } });
      steps.step(() => `${storeId} is told of the decision`, [at, stores.deliver(state[at] ?? -1, sent)]);
    }
    if (this.#config.marks && isAccepted(record, decision)) {
      const marked = { ...record, register: { ...register, decided: true }, isMarked: true };
      steps.step(() => `${storeId} marks the register as decided`, [at, stores.numberOf(marked)]);
    }
  }

  /** A store says that it holds nothing, to a read that began after a value was told. */
  #read(state: Int32Array, record: StoreRecord, steps: Steps): void {
    const { isOfEpoch, startInquiry, onAnswer, findingOf } = this.#rules;
    const reply = this.#tables.stores.answer(record, { type: 'query', name: NAME });
    if (reply?.type !== 'held' || reply.accepted !== null) return;
    const read = this.#tables.readIn(state);
    for (let epoch = 0; epoch < this.#config.epochs.length; epoch += 1) {
      const replicas = this.#tables.chosenIn(state, epoch)?.replicas;
      if (replicas === undefined || (read !== undefined && read.epoch !== epoch)) continue;
      if (!isOfEpoch(record.epoch, { epoch }) || !isOfEpoch(epoch, record)) continue;
      const inquiry = onAnswer(read?.inquiry ?? startInquiry(NAME), memberOf(record.storeId), reply);
      const tell = () => `${record.storeId} tells a reader in epoch ${epoch} that it holds nothing`;
      if (findingOf(inquiry, replicas.length).type === 'empty')
        steps.broken('A read is empty that began after a value was told.', tell);
      else steps.step(tell, [this.#tables.atRead, 1 + this.#tables.reads.numberOf({ epoch, inquiry })]);
    }
  }
}
