import type { FastAccept, Reply } from '../../../src/protocol/messages.ts';
import { type ActorStep, deciding, sending } from './actor-steps.ts';
import { type ActorRecord, acceptorName, fastAcceptProposal, type ModelConfig, NAME } from './config.ts';
import { everythingHeard } from './hearing.ts';
import { listeningFastAccept } from './listening.ts';
import type { Rules } from './rules.ts';

/** What only a home does: it fast-proposes. */
export class HomeActors {
  readonly #rules: Rules;
  readonly #config: ModelConfig;
  readonly #nameOf = (acceptor: number): string => acceptorName(this.#config, acceptor);

  constructor(rules: Rules, config: ModelConfig) {
    this.#rules = rules;
    this.#config = config;
  }

  /** Fast-proposes the register, if its own acceptor has it look so, which is for the caller to see. */
  open(record: ActorRecord): ActorRecord | null {
    const { spec, status, fastAccepted, incarnation } = record;
    const proposal = fastAcceptProposal(record);
    if (!spec.fastProposes || proposal === null || !this.#rules.mayFastPropose(undefined, fastAccepted.length > 0))
      return null;
    if (status.type === 'asking' || status.type === 'done') return null;
    const ballot = this.#rules.fastAcceptBallot(spec.name, incarnation);
    const writes = [{ name: NAME, proposal }];
    const fastAccept: FastAccept = { ballot, number: fastAccepted.length + 1, writes, chosen: [] };
    const accepts = this.#rules.acceptsOf(fastAccept);
    const fastProposes: ActorRecord = {
      ...record,
      status: { type: 'fast-accept', fastAccept },
      fastAccepted: [...fastAccepted, ...accepts],
    };
    return accepts.reduce<ActorRecord>(sending, fastProposes);
  }

  /** What was beaten, or is not settled yet, is not kept: what may come after it, may come after one that just waits. */
  hearFastAccepted(record: ActorRecord, fastAccept: FastAccept, replies: readonly (readonly Reply[])[]): ActorStep[] {
    const { acceptors } = this.#config;
    const listening = listeningFastAccept(this.#rules, fastAccept, acceptors);
    return everythingHeard(listening, replies, this.#nameOf).flatMap(({ state, deliveries }) =>
      this.#rules
        .outcomesOf(state, acceptors)
        .flatMap((outcome) =>
          outcome.phase === 'chosen' ? [{ next: deciding(record, outcome.decision, this.#config), deliveries }] : [],
        ),
    );
  }
}
