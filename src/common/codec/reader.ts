import type { Ballot, MemberId } from '../../protocol/ballot.ts';
import { isOfSystem } from '../../protocol/register.ts';
import { NAME_BYTES_MAX, OP_ID_LENGTH_MAX, problemWithMemberId } from '../contract/names.ts';
import { keptBytes } from '../kept-bytes.ts';
import { Malformed } from './malformed.ts';
import { NumberReader } from './varint.ts';
import { LINE_FEED, SEPARATOR } from './writer.ts';

/*
 * The rules of src/common/contract/names.ts for names and operation ids, over bytes, because every write passes here several
 * times. A test compares the two.
 */

const ILLEGAL = 0;
const IN_TOKEN = 1;
const DOT = 2;
const UNDERSCORE = 0x5f;
const KINDS = Uint8Array.from({ length: 256 }, (_, byte) => {
  const character = String.fromCharCode(byte);
  if (character === '.') return DOT;
  return /[A-Za-z0-9_=/-]/.test(character) ? IN_TOKEN : ILLEGAL;
});

/** Returns whether the bytes from `start` to before `end` are a register's name. */
export function isNameAt(bytes: Uint8Array, start: number, end: number): boolean {
  if (end - start > NAME_BYTES_MAX || bytes[start] === UNDERSCORE) return false;
  // As after a dot, a name cannot begin with a dot or be empty.
  let before = DOT;
  for (let at = start; at < end; at += 1) {
    const kind = KINDS[bytes[at] ?? 0] ?? ILLEGAL;
    if (kind === ILLEGAL || (kind === DOT && before === DOT)) return false;
    before = kind;
  }
  return before !== DOT;
}

/** Returns whether the bytes from `start` to before `end` are an operation id. */
export function isOpIdAt(bytes: Uint8Array, start: number, end: number): boolean {
  if (end === start || end - start > OP_ID_LENGTH_MAX) return false;
  for (let at = start; at < end; at += 1) {
    const byte = bytes[at] ?? 0;
    if (byte < 0x20 || byte > 0x7e) return false;
  }
  return true;
}

/** Reads one record, in the order in which a `Writer` wrote it. Large values may be views of the bytes. */
export class Reader {
  readonly #bytes: Buffer;
  readonly #numbers: NumberReader;
  /** All texts; undefined if the record is scanned. */
  readonly #texts: readonly string[] | undefined;
  readonly #textsEnd: number;
  readonly #valuesAt: number;
  /** All values, once the first one is read. A value that is kept retains the others. */
  #values: Uint8Array | undefined;
  #text = 0;
  #textAt: number;
  #valueAt = 0;
  readonly #ballots: Ballot[] = [];

  /**
   * @param at where the record begins. It ends with the bytes.
   * @param isScanned whether most texts will be skipped, so that no strings are made of them.
   * @throws Malformed if the columns do not fit into the bytes.
   */
  constructor(bytes: Buffer, at: number, isScanned = false) {
    this.#bytes = bytes;
    this.#numbers = new NumberReader(bytes, at);
    const numbersBytes = this.#numbers.next();
    const textBytes = this.#numbers.next();
    this.#textAt = this.#numbers.at + numbersBytes;
    const valuesAt = this.#textAt + textBytes;
    if (valuesAt > bytes.length) throw new Malformed('it is shorter than it says');
    this.#numbers.endAt(this.#textAt);
    this.#textsEnd = valuesAt;
    if (!isScanned)
      this.#texts = textBytes === 0 ? [] : bytes.toString('latin1', this.#textAt, valuesAt).split(SEPARATOR);
    this.#valuesAt = valuesAt;
  }

  /** Whether a number is left: every entry of a list begins with one. */
  get hasMore(): boolean {
    return !this.#numbers.isAtEnd;
  }

  /** @throws Malformed if anything is left. */
  end(): void {
    if (this.hasMore) throw new Malformed('its numbers do not fit its type');
    const isTextLeft = this.#texts === undefined ? this.#textAt < this.#textsEnd : this.#text !== this.#texts.length;
    if (isTextLeft) throw new Malformed('it has more texts than fit its type');
    if (this.#valuesAt + this.#valueAt !== this.#bytes.length)
      throw new Malformed('it has more bytes of values than its entries say');
  }

  number(): number {
    return this.#numbers.next();
  }

  text(what: string): string {
    if (this.#texts === undefined) return this.#bytes.toString('latin1', this.skipText(), this.#textAt - 1);
    const text = this.#texts[this.#text];
    if (text === undefined) throw new Malformed(`${what} is missing`);
    this.#text += 1;
    this.#textAt += text.length + 1;
    return text;
  }

  /** Skips a text of a scanned record. Returns where it begins; it ends before a line feed. */
  skipText(): number {
    const start = this.#textAt;
    const bytes = this.#bytes;
    const end = this.#textsEnd;
    let at = start;
    while (at < end && bytes[at] !== LINE_FEED) at += 1;
    if (at === start) throw new Malformed('a text is missing');
    this.#textAt = at + 1;
    return start;
  }

  /** Where the next text begins. */
  get textAt(): number {
    return this.#textAt;
  }

  get textsEnd(): number {
    return this.#textsEnd;
  }

  name(): string {
    const start = this.#textAt;
    const text = this.text('the name of a register');
    const end = start + text.length;
    // Only the system's own registers begin with an underscore.
    const isName = isNameAt(this.#bytes, start, end) || (isOfSystem(text) && isNameAt(this.#bytes, start + 1, end));
    if (!isName) throw new Malformed('the name of a register is ill-formed');
    return text;
  }

  opId(): string {
    const start = this.#textAt;
    const text = this.text('an operation id');
    if (!isOpIdAt(this.#bytes, start, start + text.length)) throw new Malformed('an operation id is ill-formed');
    return text;
  }

  member(): MemberId {
    const text = this.text('the id of a member');
    if (problemWithMemberId(text) !== undefined) throw new Malformed('the id of a member is ill-formed');
    return text;
  }

  ballot(): Ballot {
    const back = this.number();
    if (back > 0) {
      const known = this.#ballots[this.#ballots.length - back];
      if (known === undefined) throw new Malformed('it refers to a ballot that it has not spelled out before');
      return known;
    }
    const round = this.number();
    const ballot = { round, member: this.member(), incarnation: this.number() };
    if (ballot.incarnation === 0) throw new Malformed("a ballot's incarnation is below 1");
    this.#ballots.push(ballot);
    return ballot;
  }

  value(): Uint8Array {
    const start = this.skipValue();
    this.#values ??= keptBytes(this.#bytes.subarray(this.#valuesAt));
    const values = this.#values;
    if (this.#valueAt - start === values.length) return values;
    return new Uint8Array(values.buffer, values.byteOffset + start, this.#valueAt - start);
  }

  /** Skips a value. Returns where it begins among the values. */
  skipValue(): number {
    const start = this.#valueAt;
    this.#valueAt += this.number();
    if (this.#valuesAt + this.#valueAt > this.#bytes.length) throw new Malformed('a value is cut off');
    return start;
  }

  get valueAt(): number {
    return this.#valueAt;
  }
}
