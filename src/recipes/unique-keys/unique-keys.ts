import { BadInputError, type CallOptions, type RegisterClient } from '../../index.ts';
import { assertId, assertOptions, assertText, refuse } from '../arguments.ts';
import type { Chain } from '../cell/chain.ts';
import { bytesOfNote } from '../cell/notes.ts';
import { Key } from './key.ts';
import { holdingsIn } from './records.ts';
import { Scope } from './scope.ts';

export interface UniqueKeysOptions {
  /**
   * Goes into the hash of each key, so that a reader of the registers cannot test guesses. Use a long random text. A
   * scope keeps the secret of its first `set` for ever, or the lack of one.
   */
  readonly secret?: string;
}

/** The outcome of `UniqueKeys.set`: the owner has all its keys, or another owner has one of them. */
export type KeysOutcome =
  { readonly isOurs: true } | { readonly isOurs: false; readonly key: string; readonly owner: string };

/** Each new key takes a round trip. */
const KEYS_MAX = 100;
/** The time that a call leaves another to finish. It grows after each lost try, so slow calls do not abort each other for ever. */
const PATIENCE_MS = 500;
const PATIENCE_MS_MAX = 8_000;

/**
 * Keys that have at most one owner at a time, such as user names and email addresses. All calls are linearizable, and a
 * crash at any point leaves no key stuck. A key is any text, and only its hash is stored. Keys are compared exactly, so
 * normalize them first.
 * @example
 * const users = new UniqueKeys(registers, 'users');
 * const outcome = await users.set('account-17', ['name:ada', 'email:ada@example.com']);
 * if (!outcome.isOurs) console.log(`${outcome.key} is taken`);
 */
export class UniqueKeys {
  readonly #scope: Scope;

  /** @param scope a name of a register, with at most 158 characters. */
  constructor(registers: RegisterClient, scope: string, options: UniqueKeysOptions = {}) {
    this.#scope = new Scope(registers, scope, secretIn(options));
  }

  /**
   * Gives an owner exactly these keys, and frees its others. If another owner has one of them, nothing changes.
   * @param owner an id. It is stored as it is.
   * @param keys at most 100.
   * @throws BadInputError if the owner is empty or a text such as `undefined`, or if the scope has another secret.
   * @throws the errors of `Registers.read` and `Registers.write`. Calling again is safe.
   */
  async set(owner: string, keys: readonly string[], options: Pick<CallOptions, 'signal'> = {}): Promise<KeysOutcome> {
    assertText('The owner', owner);
    assertId('The owner', owner);
    const texts = distinct(keys);
    assertOptions(options);
    const call = { signal: options.signal };
    await this.#scope.checkSecret('write', call);
    const record = await this.#scope.recordOf(owner);
    const wanted = await Promise.all(texts.map((text) => Key.of(this.#scope, text, call)));
    for (let patienceMs = PATIENCE_MS; ; patienceMs = Math.min(2 * patienceMs, PATIENCE_MS_MAX)) {
      const outcome = await tryToSet({ owner, record, wanted, patienceMs }, call);
      if (outcome !== undefined) return outcome;
    }
  }

  /** Frees all keys of an owner. Throws the errors of `set`. */
  async release(owner: string, options?: Pick<CallOptions, 'signal'>): Promise<void> {
    await this.set(owner, [], options);
  }

  /**
   * Returns the owner of a key; undefined if it is free. It only reads.
   * @throws BadInputError if the scope has another secret.
   * @throws the errors of `Registers.read`.
   */
  async ownerOf(key: string, options: Pick<CallOptions, 'signal'> = {}): Promise<string | undefined> {
    assertText('The key', key);
    assertOptions(options);
    const call = { signal: options.signal };
    if (!(await this.#scope.checkSecret('read', call))) return undefined;
    const standing = await (await Key.of(this.#scope, key, call)).look();
    return standing.type === 'owned' ? standing.owner : undefined;
  }
}

interface Try {
  readonly owner: string;
  readonly record: Chain;
  /** All calls take keys in the same order, so no two wait for each other. */
  readonly wanted: readonly Key[];
  readonly patienceMs: number;
}

/** Tries to write the next record of an owner. Returns undefined if somebody else has written it. */
async function tryToSet(
  { owner, record, wanted, patienceMs }: Try,
  call: CallOptions,
): Promise<KeysOutcome | undefined> {
  const looks = Promise.all(wanted.map(async (key) => ({ key, standing: await key.look() })));
  const [latest, seen] = await Promise.all([record.latest(call), looks]);
  const held = holdingsIn(record, latest);
  for (const { key, standing } of seen) {
    if (standing.type === 'owned' && standing.owner !== owner) return takenBy(standing.owner, key);
  }
  const intent = { owner, version: latest.number + 1 };
  const next: Record<string, number> = {};
  for (const { key, standing } of seen) {
    const reserved = held[key.hash] ?? (await key.reserve(intent, standing, patienceMs));
    if (typeof reserved === 'number') {
      next[key.hash] = reserved;
      continue;
    }
    if (reserved.owner === owner) return undefined;
    // An unchanged record ends the intents of this try, so that nobody has to wait for them.
    if (Object.keys(next).length > 0) await record.append(latest.number, bytesOfNote(held), call);
    return takenBy(reserved.owner, key);
  }
  // It is written even if nothing changes: that settles an earlier call of this owner whose outcome is unknown.
  return (await record.append(latest.number, bytesOfNote(next), call)) ? { isOurs: true } : undefined;
}

function takenBy(owner: string, { text }: Key): KeysOutcome {
  return { isOurs: false, key: text, owner };
}

/** Returns each key once, in sorted order. */
function distinct(keys: readonly string[]): string[] {
  if (!Array.isArray(keys)) refuse('The type of the argument keys', typeof keys, 'an array, also for a single key');
  if (keys.length > KEYS_MAX) refuse('The number of keys', keys.length, `at most ${KEYS_MAX}`);
  for (const key of keys) assertText('A key', key);
  return [...new Set(keys)].sort();
}

/** An unset variable must not leave a new scope without its secret for ever. No error shows a secret. */
function secretIn(options: UniqueKeysOptions): string {
  if (Object(options) !== options) refuse('The type of the options', typeof options, 'an object such as { secret }');
  if (!('secret' in options)) return '';
  const { secret } = options;
  if (typeof secret === 'string' && secret !== '') return secret;
  throw new BadInputError('The option secret must be a string that is not empty, or left out. Nothing was sent.');
}
