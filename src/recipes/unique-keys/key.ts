import { type CallOptions, WaitTimeoutError } from '../../index.ts';
import type { Chain, Version } from '../cell/chain.ts';
import { bytesOfNote } from '../cell/notes.ts';
import { foreignValue } from '../foreign-value.ts';
import { type Holdings, holdingsIn, type Intent, intentIn } from './records.ts';
import type { Scope } from './scope.ts';

/*
 * A key is a chain of intents, and an owner a chain of records. An intent is pending until the version of the record that
 * it names exists. From then on it counts for as long as the owner's latest record lists it. So one write of a record takes
 * all new keys and frees the old ones.
 *
 * A record lists only intents that were made for it, or that the record before it lists. So an intent that has stopped
 * counting never counts again, and only such a one is replaced.
 */

/** The state of a key, with the version of its last intent. */
export type Standing = { readonly number: number } & (
  | { readonly type: 'free' }
  | { readonly type: 'owned'; readonly owner: string }
  | { readonly type: 'pending'; readonly intent: Intent; readonly record: Chain; readonly holdings: Holdings }
);

/** One key, for the time of one call. */
export class Key {
  readonly text: string;
  readonly hash: string;
  readonly #scope: Scope;
  readonly #intents: Chain;
  readonly #call: CallOptions;

  static async of(scope: Scope, text: string, call: CallOptions): Promise<Key> {
    return new Key(scope, text, await scope.hashOf('key', text), call);
  }

  private constructor(scope: Scope, text: string, hash: string, call: CallOptions) {
    this.text = text;
    this.hash = hash;
    this.#scope = scope;
    this.#intents = scope.intentsFor(hash);
    this.#call = call;
  }

  async look(): Promise<Standing> {
    return await this.#standingOf(await this.#intents.latest(this.#call));
  }

  /**
   * Gives the key an intent, unless it is owned. It waits for the pending intents of others, and then aborts them.
   * @param seen an earlier result of `look`.
   * @returns the version that has the intent, or the owner of the key.
   */
  async reserve(intent: Intent, seen: Standing, patienceMs: number): Promise<number | { readonly owner: string }> {
    for (let standing = seen; ; standing = await this.look()) {
      if (standing.type === 'owned') return standing;
      if (standing.type === 'free') {
        if (await this.#intents.append(standing.number, bytesOfNote(intent), this.#call)) return standing.number + 1;
      } else if (standing.intent.owner === intent.owner && standing.intent.version === intent.version) {
        // An earlier call has left it, or a concurrent one. Only one of them can write that version of the record.
        return standing.number;
      } else {
        await this.#outwait(standing, patienceMs);
      }
    }
  }

  /** Ends a pending intent. If its owner does not write the record in time, this writes it, unchanged. */
  async #outwait({ intent, record, holdings }: Standing & { type: 'pending' }, patienceMs: number): Promise<void> {
    try {
      await record.after(intent.version - 1, { ...this.#call, timeoutMs: patienceMs });
    } catch (error) {
      if (!WaitTimeoutError.is(error)) throw error;
      await record.append(intent.version - 1, bytesOfNote(holdings), this.#call);
    }
  }

  async #standingOf(last: Version): Promise<Standing> {
    const { number } = last;
    const intent = intentIn(this.#intents, last);
    if (intent === undefined) return { type: 'free', number };
    const record = await this.#scope.recordOf(intent.owner);
    const latest = await record.latest(this.#call);
    const holdings = holdingsIn(record, latest);
    if (holdings[this.hash] === number) return { type: 'owned', number, owner: intent.owner };
    if (intent.version <= latest.number) return { type: 'free', number };
    if (intent.version === latest.number + 1) return { type: 'pending', number, intent, record, holdings };
    const found = { name: this.#intents.nameOf(number), bytes: last.bytes ?? new Uint8Array(0) };
    throw foreignValue(found, 'an intent for the next record of its owner');
  }
}
