import type { Received } from '../../src/common/ports.ts';
import { Describer, message as describe } from '../../src/node/observe/trace-words.ts';
import type { RecordedMessage } from '../recording.ts';

/** Describes messages between simulated members. What they send to know that the others are there is left out. */
export class Wording {
  /** One for each home: an answer to a fast accept names nothing but its number, and each home counts its own. */
  readonly #describers = new Map<string, Describer>();

  /** @param to the member that it is for. */
  describe(message: Received, to: string): readonly RecordedMessage[] {
    switch (message.type) {
      case 'requests':
      case 'replies':
      case 'fast-accept':
        return this.#describerOf(message.sender.member).describe(message);
      case 'fast-accepted':
        return this.#describerOf(to).describe(message);
      case 'refusal':
        return [{ type: 'refusal', fields: { refusal: message.refusal } }];
      case 'seal':
        return [{ type: 'seal', fields: { 'to begin epoch': message.epoch } }];
      case 'sealed':
        return [{ type: 'sealed', fields: { epoch: message.sender.epoch, store: message.sender.storeId } }];
      case 'pulled':
        // Without values a page of a journal only says what its reader should ask for.
        return message.registers.flatMap(({ name, accepted, decided }) =>
          accepted === null ? [] : [describe('pulled', name, accepted.ballot, accepted.proposal, { decided })],
        );
      default:
        return [];
    }
  }

  #describerOf(home: string): Describer {
    const describer = this.#describers.get(home) ?? new Describer(() => true);
    this.#describers.set(home, describer);
    return describer;
  }
}
