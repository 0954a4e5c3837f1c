import { formatBallot } from '../../../../src/protocol/ballot.ts';
import { NAME } from '../config.ts';
import type { Tables } from './tables.ts';

/** Requests and choices, in words. */
export class Words {
  readonly #tables: Tables;

  constructor(tables: Tables) {
    this.#tables = tables;
  }

  sent(sent: number): string {
    const { epoch, request } = this.#tables.stores.sent.get(sent);
    if (request.type !== 'accept' && request.type !== 'prepare') return request.type;
    const at = `${request.type} ${formatBallot(request.ballot)} of epoch ${epoch}`;
    if (request.type === 'prepare') return request.name === NAME ? at : `${at}, to choose the next one`;
    const { opId } = request.proposal;
    return request.name === NAME ? `${at}, "${opId}"` : `${at}: ${this.choice(Number(opId))}`;
  }

  choice(choice: number): string {
    const { number, replicas, seals, transferredState } = this.#tables.choices.get(choice);
    const members = replicas.map(({ storeId }) => storeId).join(' ');
    const taken = transferredState === null ? 'nothing' : `"${transferredState.proposal.opId}"`;
    return `epoch ${number} of ${members}, by the seals of ${seals.join(' ')}, takes over ${taken}`;
  }
}
