import type { Replica } from '../../../../src/protocol/epochs.ts';
import { majority } from '../../../../src/protocol/quorum.ts';
import { type Proposal, UNTOUCHED } from '../../../../src/protocol/register.ts';
import { NAME, proposalOf } from '../config.ts';
import { type Members, type ModelConfig, memberOf, NOWHERE, replicasOf } from './config.ts';
import { heldBy, type StoreRecord } from './records.ts';
import type { Rules } from './rules.ts';
import type { Steps } from './steps.ts';
import type { Chosen, Tables } from './tables.ts';
import type { Words } from './words.ts';

/** From one epoch to the next: stores are sealed, members are chosen, and stores enter with what was decided before. */
export class Changing {
  readonly #config: ModelConfig;
  readonly #tables: Tables;
  readonly #rules: Rules;
  readonly #words: Words;

  constructor(config: ModelConfig, tables: Tables, rules: Rules, words: Words) {
    this.#config = config;
    this.#tables = tables;
    this.#rules = rules;
    this.#words = words;
  }

  expand(state: Int32Array, steps: Steps): void {
    for (const at of this.#tables.names.keys()) {
      const record = this.#tables.recordIn(state, at);
      if (record.isLost || record.hasLeft) continue;
      this.#seal(at, record, steps);
      if (!this.#rules.takesOverOnceChosen) this.#takeOverEarly(state, at, record, steps);
      for (let epoch = 1; epoch < this.#config.epochs.length; epoch += 1) {
        const choice = this.#tables.chosenIn(state, epoch);
        if (choice === undefined || !this.#rules.mayEnter(record, choice)) continue;
        this.#takeOver(state, at, record, choice, steps);
        this.#adopt(state, at, record, epoch, steps);
      }
    }
    for (let epoch = 1; epoch < this.#config.epochs.length; epoch += 1) this.#choose(state, epoch, steps);
  }

  /** What coordinators can propose now: any members that they want, by the seals of any majority. */
  choicesIn(state: Int32Array, epoch: number, wanted: readonly Members[]): readonly Proposal[] {
    const before = this.#tables.chosenIn(state, epoch - 1);
    if (before === undefined) return [];
    const sealed = before.replicas.flatMap(({ storeId }) => {
      const record = this.#sealedFor(state, storeId, epoch - 1);
      return record === undefined ? [] : [{ storeId, held: heldBy(record) }];
    });
    const proposals: Proposal[] = [];
    for (let subset = 1; subset < 1 << sealed.length; subset += 1) {
      const some = sealed.filter((_, at) => (subset >> at) & 1);
      const seals = some.map(({ storeId }) => storeId);
      if (!this.#rules.hasEnded(before, seals)) continue;
      const held = some.map((one) => one.held);
      const transferredState = this.#rules.mustTransfer(held) ? this.#rules.transferred(held) : null;
      for (const replicas of wanted.map(replicasOf)) {
        if (!this.#rules.hasContinuing(before, replicas, seals) || !this.#mayName(state, replicas)) continue;
        const named = this.#rules.namesCountedSeals ? seals : sealed.map(({ storeId }) => storeId);
        const choice = { number: epoch, replicas, seals: named, transferredState };
        proposals.push(proposalOf(`${this.#tables.choices.numberOf(choice)}`));
      }
    }
    return proposals;
  }

  /** Nobody wants members of which most have lost their disks. */
  #mayName(state: Int32Array, replicas: readonly Replica[]): boolean {
    const lost = replicas.filter(({ storeId }) => this.#tables.storeIn(state, storeId).isLost);
    return replicas.length - lost.length >= majority(replicas.length);
  }

  #seal(at: number, record: StoreRecord, steps: Steps): void {
    const { storeId, epoch, isSealed } = record;
    if (epoch === NOWHERE || epoch + 1 >= this.#config.epochs.length || (isSealed && this.#rules.staysSealed)) return;
    const tell = () => (isSealed ? `${storeId} takes its seal back` : `${storeId} seals epoch ${epoch}`);
    steps.step(tell, [at, this.#tables.stores.numberOf({ ...record, isSealed: !isSealed })]);
  }

  /** In one step, unless coordinators compete. */
  #choose(state: Int32Array, epoch: number, steps: Steps): void {
    if (this.#tables.chosenIn(state, epoch) !== undefined) return;
    if (epoch === 1 && this.#config.coordinators.length > 0) return;
    for (const { opId } of this.choicesIn(state, epoch, this.#config.epochs[epoch]?.wanted ?? [])) {
      const choice = Number(opId);
      steps.step(() => `chosen: ${this.#words.choice(choice)}`, [this.#tables.atChoices + epoch, 1 + choice]);
    }
  }

  /** What a coordinator takes for the sealed store of a member. */
  #sealedFor(state: Int32Array, storeId: string, epoch: number): StoreRecord | undefined {
    const record = this.#tables.storeIn(state, storeId);
    const isOfEpoch = record.epoch === epoch || (record.epoch === epoch - 1 && !this.#rules.countsOwnSeals);
    if (!record.isLost && isOfEpoch && (record.isSealed || !this.#rules.sealsOnDisk)) return record;
    if (this.#rules.newStoresKeepSilent) return undefined;
    const other = this.#tables.names.find((name) => name !== storeId && memberOf(name) === memberOf(storeId));
    return other === undefined ? undefined : this.#tables.storeIn(state, other);
  }

  /** A store by whose seal the epoch was chosen saves the transferred state and enters. The members before hold the transferred state, as a register. */
  #takeOver(state: Int32Array, at: number, record: StoreRecord, choice: Chosen, steps: Steps): void {
    const { number, seals, transferredState } = choice;
    const { storeId, epoch, isSealed } = record;
    const before = this.#tables.chosenIn(state, epoch)?.replicas ?? [];
    if (before.filter((replica) => this.#tables.isThere(state, replica.storeId)).length < majority(before.length))
      return;
    if (epoch !== number - 1 || !isSealed || (!seals.includes(storeId) && this.#rules.takesOverBySeal)) return;
    const { stores } = this.#tables;
    const saves = transferredState !== null && this.#rules.savesTransferredState;
    const heir = saves ? stores.take(record, { type: 'decide', name: NAME, decision: transferredState }) : record;
    steps.step(() => `${storeId} enters epoch ${number} with its carryover`, [at, stores.enter(heir, number)]);
  }

  /** Planted: a sealed store saves what some seals would leave, whether or not an epoch will be chosen by them. */
  #takeOverEarly(state: Int32Array, at: number, record: StoreRecord, steps: Steps): void {
    if (!record.isSealed || record.register.decided) return;
    for (const { opId } of this.choicesIn(
      state,
      record.epoch + 1,
      this.#config.epochs[record.epoch + 1]?.wanted ?? [],
    )) {
      const { transferredState } = this.#tables.choices.get(Number(opId));
      if (transferredState === null) continue;
      const heir = this.#tables.stores.take(record, { type: 'decide', name: NAME, decision: transferredState });
      steps.step(() => `${record.storeId} saves a carryover`, [at, this.#tables.stores.numberOf(heir)]);
    }
  }

  /** Any other store takes over the register at one moment, and enters at a later one. `../copy/` has the steps between. */
  #adopt(state: Int32Array, at: number, record: StoreRecord, epoch: number, steps: Steps): void {
    const { stores, names } = this.#tables;
    const { storeId } = record;
    if (record.adoptedFor === epoch || !this.#rules.adoptsFirst)
      steps.step(() => `${storeId} enters epoch ${epoch}`, [at, stores.enter(record, epoch)]);
    if (record.epoch !== NOWHERE && !record.isSealed && this.#rules.sealsToAdopt) return;
    for (const other of names.keys()) {
      const source = this.#tables.recordIn(state, other);
      if (
        other === at ||
        !this.#tables.isThere(state, source.storeId) ||
        (source.epoch < epoch && this.#rules.adoptsFromActive)
      )
        continue;
      const tell = () => `${storeId} adopts what ${source.storeId} holds, for epoch ${epoch}`;
      const taken = stores.take(record, { type: 'adopt', name: NAME, held: heldBy(source) });
      const adopted = this.#rules.keepsElection ? taken : { ...taken, election: UNTOUCHED };
      steps.step(tell, [at, stores.numberOf({ ...adopted, adoptedFor: epoch })]);
    }
  }
}
