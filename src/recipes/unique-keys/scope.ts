import { BadInputError, type CallOptions, type RegisterClient } from '../../index.ts';
import { assertText, refuse } from '../arguments.ts';
import { assertClient, Chain, NAME_LENGTH_MAX } from '../cell/chain.ts';
import { bytesOfNote, noteIn } from '../cell/notes.ts';
import { foreignValue } from '../foreign-value.ts';
import { fingerprintOfTexts } from '../idempotent/fingerprint.ts';

const HASH = /^[0-9a-f]{64}$/;
const SCOPE_LENGTH_MAX = NAME_LENGTH_MAX - '._unique.owners.'.length - 64;

/** The names of the keys and owners of one scope, all below `<scope>._unique`. */
export class Scope {
  readonly #registers: RegisterClient;
  readonly #name: string;
  readonly #secret: string;
  #hasCheckedSecret = false;

  /** @param secret empty if there is none. */
  constructor(registers: RegisterClient, name: string, secret: string) {
    assertClient(registers);
    assertText('The scope', name);
    if (name.length > SCOPE_LENGTH_MAX) refuse('The length of the scope', name.length, `at most ${SCOPE_LENGTH_MAX}`);
    this.#registers = registers.untyped();
    this.#name = name;
    this.#secret = secret;
  }

  /** JSON escapes lone surrogates, so two texts never become the same bytes. Its brackets rule out a length extension. */
  hashOf(kind: 'key' | 'owner' | 'secret', text: string): Promise<string> {
    return fingerprintOfTexts([this.#secret, this.#name, kind, text]);
  }

  intentsFor(hash: string): Chain {
    return new Chain(this.#registers, `${this.#name}._unique.keys.${hash}`);
  }

  async recordOf(owner: string): Promise<Chain> {
    return new Chain(this.#registers, `${this.#name}._unique.owners.${await this.hashOf('owner', owner)}`);
  }

  /**
   * Checks the secret against that of the scope. With another one, all keys would seem free.
   * @param access a write records the secret if it is the first.
   * @returns false if the scope has never been written.
   * @throws BadInputError
   */
  async checkSecret(access: 'read' | 'write', call: CallOptions): Promise<boolean> {
    if (this.#hasCheckedSecret) return true;
    const name = `${this.#name}._unique.secret`;
    const own = await this.hashOf('secret', '');
    const bytes =
      access === 'read'
        ? await this.#registers.readBytes(name, call)
        : (await this.#registers.write(name, bytesOfNote(own), call)).bytes;
    if (bytes === undefined) return false;
    const recorded = noteIn(bytes);
    if (typeof recorded !== 'string' || !HASH.test(recorded)) throw foreignValue({ name, bytes }, 'the hash of a secret');
    if (recorded !== own) {
      throw new BadInputError(
        `The option secret differs from that of the first call in the scope ${this.#name}. Pass the same one, or none if that had none. Nothing was changed.`,
      );
    }
    this.#hasCheckedSecret = true;
    return true;
  }
}
