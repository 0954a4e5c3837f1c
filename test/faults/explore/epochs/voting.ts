import type { Accept, FastAccept } from '../../../../src/protocol/messages.ts';
import type { Proposal } from '../../../../src/protocol/register.ts';
import { NAME } from '../config.ts';
import { everythingHeard } from '../hearing.ts';
import { keyOfAccepted, keyOfReply } from '../keys.ts';
import { listeningRound } from '../listening.ts';
import type { Changing } from './changing.ts';
import { memberOf } from './config.ts';
import type { Plan } from './plans.ts';
import { crashed, type StoreRecord, savedBy } from './records.ts';
import type { Rules } from './rules.ts';
import type { Steps } from './steps.ts';
import { type Tables, UNPROPOSED } from './tables.ts';
import type { Words } from './words.ts';

/** Paxos within the epochs: members propose, and stores are given their requests. */
export class Voting {
  readonly #tables: Tables;
  readonly #rules: Rules;
  readonly #changing: Changing;
  readonly #words: Words;
  readonly #prepares: readonly number[];
  /** What each round can propose, by the promises to it. */
  readonly #bound = new Map<string, readonly Accept[]>();

  constructor(tables: Tables, rules: Rules, changing: Changing, words: Words) {
    this.#tables = tables;
    this.#rules = rules;
    this.#changing = changing;
    this.#words = words;
    this.#prepares = tables.plans.map((plan) => {
      if (plan.type === 'fast-accept') return -1;
      const { epoch, by, name, ballot } = plan;
      return tables.stores.sent.numberOf({ epoch, by, request: { type: 'prepare', name, ballot } });
    });
  }

  expand(state: Int32Array, steps: Steps): void {
    for (const [at, plan] of this.#tables.plans.entries()) {
      const proposed = state[this.#tables.atPlans + at] ?? -1;
      if (proposed > UNPROPOSED) this.#give(state, proposed - 1, steps);
      if (proposed !== UNPROPOSED) continue;
      if (plan.type === 'fast-accept') this.#open(state, at, plan, steps);
      else if (this.#tables.storeIn(state, plan.by).epoch >= plan.epoch) {
        this.#give(state, this.#prepares[at] ?? -1, steps);
        this.#propose(state, at, plan, steps);
      }
    }
  }

  /** Any store may get a request at any time. */
  #give(state: Int32Array, sent: number, steps: Steps): void {
    const { by, request } = this.#tables.stores.sent.get(sent);
    for (const [at, storeId] of this.#tables.names.entries()) {
      if (request.type === 'accept' && request.ballot.round === 0) {
        if (!this.#takesFastAccept(state, this.#tables.recordIn(state, at), by, request)) continue;
      }
      const tell = () => `${storeId} is given ${this.#words.sent(sent)}`;
      try {
        steps.step(tell, [at, this.#tables.stores.deliver(state[at] ?? -1, sent)]);
      } catch (cause) {
        steps.broken(String(cause), tell);
      }
    }
  }

  /** The home's own store takes fast accepts of its present incarnation only: they are handed over in memory. */
  #takesFastAccept(state: Int32Array, record: StoreRecord, by: string, { ballot }: Accept): boolean {
    if (record.storeId === by && record.incarnation !== ballot.incarnation) return false;
    const home = this.#tables.chosenIn(state, record.epoch)?.replicas[0]?.member;
    return this.#rules.isFromHome({ ballot }, { member: memberOf(by), incarnation: ballot.incarnation }, home);
  }

  #open(state: Int32Array, at: number, plan: Extract<Plan, { type: 'fast-accept' }>, steps: Steps): void {
    const { atPlans, stores } = this.#tables;
    const { epoch, isFirst, own } = plan;
    const replicas = this.#tables.chosenIn(state, epoch)?.replicas ?? [];
    const [home] = replicas;
    if (home === undefined || (!isFirst && state[atPlans + at - 1] === UNPROPOSED)) return;
    const place = this.#tables.placeOf(home.storeId);
    const before = this.#tables.recordIn(state, place);
    if (before.isLost) return;
    if (this.#rules.fastProposesOnceActive && (before.epoch !== epoch || before.isSealed)) return;
    // It fast-proposes the register once in an incarnation, so it has crashed since it last did.
    const record = isFirst ? before : crashed({ ...before, incarnation: before.incarnation + 1 });
    const members = replicas.map(({ member }) => member);
    if (!this.#rules.isHome(home.member, members) || !this.#rules.mayFastPropose(savedBy(record), false)) return;
    const ballot = this.#rules.fastAcceptBallot(home.member, record.incarnation);
    const fastAccept: FastAccept = { ballot, number: 1, writes: [{ name: NAME, proposal: own }], chosen: [] };
    for (const request of this.#rules.acceptsOf(fastAccept)) {
      const sent = stores.sent.numberOf({ epoch, by: home.storeId, request });
      const tell = () => `${home.storeId} ${isFirst ? '' : 'crashes, comes back and '}sends ${this.#words.sent(sent)}`;
      steps.step(tell, [atPlans + at, 1 + sent], [place, stores.records.numberOf(record)]);
    }
  }

  #propose(state: Int32Array, at: number, plan: Extract<Plan, { type: 'round' }>, steps: Steps): void {
    const { epoch, by, own } = plan;
    const owns = 'opId' in own ? [own] : this.#changing.choicesIn(state, epoch + 1, [own]);
    const accepts = owns.flatMap((one) => this.#boundTo(state, plan, one));
    for (const request of new Map(accepts.map((accept) => [keyOfAccepted(accept), accept])).values()) {
      const sent = this.#tables.stores.sent.numberOf({ epoch, by, request });
      steps.step(() => `${by} sends ${this.#words.sent(sent)}`, [this.#tables.atPlans + at, 1 + sent]);
    }
  }

  /** The requests to accept that a round may send, by any of the promises on the network. */
  #boundTo(state: Int32Array, plan: Extract<Plan, { type: 'round' }>, own: Proposal): readonly Accept[] {
    const { epoch, name, ballot } = plan;
    const replicas = this.#tables.chosenIn(state, epoch)?.replicas ?? [];
    const replies = replicas.map(({ storeId }) =>
      this.#tables.storeIn(state, storeId).said.flatMap(({ reply, epoch: from }) => {
        const isHeard = reply.type === 'promised' && reply.name === name && reply.ballot.member === ballot.member;
        return isHeard && this.#rules.isOfEpoch(epoch, { epoch: from }) ? [reply] : [];
      }),
    );
    if (replies.every((some) => some.length === 0)) return [];
    const key = `${this.#tables.plans.indexOf(plan)} ${own.opId} ${replies.map((some) => some.map(keyOfReply).join()).join(';')}`;
    const known = this.#bound.get(key);
    if (known !== undefined) return known;
    const listening = listeningRound(this.#rules, this.#rules.startRound(name, ballot, own), replicas.length);
    const heard = everythingHeard(listening, replies, (replica) => replicas[replica]?.member ?? '');
    const accepts = heard.flatMap(({ state: round }) =>
      round.phase === 'accepting' ? [this.#rules.acceptOf(round)] : [],
    );
    this.#bound.set(key, accepts);
    return accepts;
  }
}
