import { RetiredError } from '../../index.ts';
import type { Chain, Version } from '../cell/chain.ts';
import { noteIn } from '../cell/notes.ts';
import { foreignValue } from '../foreign-value.ts';

/* The stored forms. Every release must read them, and give a text the same hash. */

/** A version of a key: an owner means to take the key with a version of its record. */
export interface Intent {
  readonly owner: string;
  readonly version: number;
}

/** A version of an owner: for the hash of each of its keys, the version of that key which has the owner's intent. */
export type Holdings = Readonly<Record<string, number>>;

/** Returns undefined for a key that nobody has asked for. */
export function intentIn(key: Chain, version: Version): Intent | undefined {
  return parsed(key, version, 'an intent of UniqueKeys', (note): note is Intent => {
    return typeof note.owner === 'string' && isVersion(note.version);
  });
}

export function holdingsIn(record: Chain, version: Version): Holdings {
  const isHoldings = (note: object): note is Holdings => Object.values(note).every(isVersion);
  return parsed(record, version, 'a record of UniqueKeys', isHoldings) ?? {};
}

function parsed<Note>(
  chain: Chain,
  { number, bytes }: Version,
  expected: string,
  fits: (note: Record<string, unknown>) => note is Record<string, unknown> & Note,
): Note | undefined {
  if (number === 0) return undefined;
  const name = chain.nameOf(number);
  if (bytes === undefined) throw new RetiredError(name);
  const note = noteIn(bytes) as Record<string, unknown>;
  if (Object(note) === note && !Array.isArray(note) && fits(note)) return note;
  throw foreignValue({ name, bytes }, expected);
}

const isVersion = (value: unknown) => Number.isSafeInteger(value) && Number(value) > 0;
