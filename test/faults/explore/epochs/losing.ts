import { majority } from '../../../../src/protocol/quorum.ts';
import { type ModelConfig, NOWHERE } from './config.ts';
import type { StoreRecord } from './records.ts';
import type { Rules } from './rules.ts';
import type { Steps } from './steps.ts';
import type { Tables } from './tables.ts';

/** Stores that are gone for good: their disks are lost, or the members go on without them. */
export class Losing {
  readonly #config: ModelConfig;
  readonly #tables: Tables;
  readonly #rules: Rules;

  constructor(config: ModelConfig, tables: Tables, rules: Rules) {
    this.#config = config;
    this.#tables = tables;
    this.#rules = rules;
  }

  expand(state: Int32Array, steps: Steps): void {
    if (!this.#config.losesDisks) return;
    for (const at of this.#tables.names.keys()) {
      const record = this.#tables.recordIn(state, at);
      if (record.isLost || record.hasLeft) continue;
      this.#lose(state, at, record, steps);
      this.#leave(state, at, record, steps);
    }
  }

  /** A store stops that a later epoch does not name, once it hears of members that vote there. */
  #leave(state: Int32Array, at: number, record: StoreRecord, steps: Steps): void {
    for (let epoch = record.epoch + 1; epoch < this.#config.epochs.length && record.epoch !== NOWHERE; epoch += 1) {
      const later = this.#tables.chosenIn(state, epoch);
      if (later === undefined || later.replicas.some(({ storeId }) => storeId === record.storeId)) continue;
      const voters = later.replicas.filter(({ storeId }) => this.#tables.storeIn(state, storeId).epoch >= epoch).length;
      const members = this.#tables.chosenIn(state, record.epoch)?.replicas.length ?? 0;
      if (voters === 0 || !this.#rules.isOver({ epoch: record.epoch, members }, later, voters)) continue;
      steps.step(() => `${record.storeId} leaves`, [at, this.#tables.stores.leave(record)]);
    }
  }

  /** A disk is lost for good, while the others keep theirs: a majority of each epoch that somebody may still need. */
  #lose(state: Int32Array, at: number, record: StoreRecord, steps: Steps): void {
    for (let epoch = this.#config.epochs.length - 1; epoch >= 0; epoch -= 1) {
      const replicas = this.#tables.chosenIn(state, epoch)?.replicas ?? [];
      const kept = replicas.map(({ storeId }) => this.#tables.storeIn(state, storeId));
      const others = kept.filter(({ storeId, isLost }) => !isLost && storeId !== record.storeId);
      if (replicas.length > 0 && others.length < majority(replicas.length)) return;
      if (replicas.length > 0 && others.filter((one) => one.epoch >= epoch).length >= majority(replicas.length)) break;
    }
    steps.step(() => `${record.storeId} loses its disk`, [at, this.#tables.stores.lose(record)]);
  }
}
