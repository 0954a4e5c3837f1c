import { type Ballot, sameBallot } from '../../protocol/ballot.ts';
import { broken } from '../../protocol/invariant.ts';
import { NUMBER_BYTES_MAX, numberBytes, putNumber } from './varint.ts';

/*
 * The bytes of a record, on the wire and in the journal:
 *
 *   bytes of numbers, bytes of texts     two numbers
 *   numbers                              one after the other
 *   texts                                latin1, with line feeds between them
 *   values                               one after the other, to the end
 *
 * Each field goes to one of the three columns, in the order in which the fields are declared, and is read in the same
 * order. So a record costs one string and one copy each way, however many registers it has.
 */

/** Separates texts. No text has one: names and ids are printable. */
export const SEPARATOR = '\n';
export const LINE_FEED = SEPARATOR.charCodeAt(0);
/** How many earlier ballots `ballot` compares. */
const BALLOTS_BACK_MAX = 8;

/** Writes one record after another. */
export class Writer {
  #numbers = new Uint8Array(1_024);
  #numbersBytes = 0;
  #text = '';
  #values: Uint8Array[] = [];
  #valuesBytes = 0;
  /** The ballots that this record spells out. */
  #ballots: Ballot[] = [];
  readonly #mark = { numbersBytes: 0, text: '', values: 0, valuesBytes: 0 };

  number(value: number): void {
    if (this.#numbersBytes + NUMBER_BYTES_MAX > this.#numbers.length) this.#grow();
    this.#numbersBytes = putNumber(this.#numbers, this.#numbersBytes, value);
  }

  /** Writes a text of at least one character, all of them printable ASCII. */
  text(text: string): void {
    this.#text = this.#text === '' ? text : `${this.#text}${SEPARATOR}${text}`;
  }

  value(value: Uint8Array): void {
    this.number(value.length);
    this.#values.push(value);
    this.#valuesBytes += value.length;
  }

  /**
   * Writes a ballot. Most entries of a record share one or two, so a ballot is spelled out once, after a 0. Later it is
   * 1 if it was spelled out last, 2 if it was the one before, and so on.
   */
  ballot(ballot: Ballot): void {
    const back = this.#ballotsBack(ballot);
    this.number(back);
    if (back > 0) return;
    this.#ballots.push(ballot);
    this.number(ballot.round);
    this.text(ballot.member);
    this.number(ballot.incarnation);
  }

  /** The size of the record so far. */
  get bytes(): number {
    const text = this.#text.length;
    return numberBytes(this.#numbersBytes) + numberBytes(text) + this.#numbersBytes + text + this.#valuesBytes;
  }

  /** Marks the end of the record so far, for `rewind`. */
  mark(): void {
    const mark = this.#mark;
    mark.numbersBytes = this.#numbersBytes;
    mark.text = this.#text;
    mark.values = this.#values.length;
    mark.valuesBytes = this.#valuesBytes;
  }

  /** Removes everything since `mark`. Only `finish` may follow. */
  rewind(): void {
    const mark = this.#mark;
    this.#numbersBytes = mark.numbersBytes;
    this.#text = mark.text;
    this.#values.length = mark.values;
    this.#valuesBytes = mark.valuesBytes;
  }

  /**
   * Returns the record, and begins an empty one.
   * @param before the number of bytes to leave free before it, for the caller.
   */
  finish(before: number): Buffer {
    // Outside the shared pool, since a record that is kept would keep the bytes of others with it.
    const record = Buffer.allocUnsafeSlow(before + this.bytes);
    let at = putNumber(record, before, this.#numbersBytes);
    at = putNumber(record, at, this.#text.length);
    record.set(this.#numbers.subarray(0, this.#numbersBytes), at);
    at += this.#numbersBytes;
    at += record.write(this.#text, at, 'latin1');
    for (const value of this.#values) {
      record.set(value, at);
      at += value.length;
    }
    if (at !== record.length) broken(`A record of ${record.length} bytes was filled with ${at}`);
    this.clear();
    return record;
  }

  clear(): void {
    this.#numbersBytes = 0;
    this.#text = '';
    if (this.#values.length > 0) this.#values = [];
    this.#valuesBytes = 0;
    if (this.#ballots.length > 0) this.#ballots = [];
  }

  /** Counts back to a ballot that is spelled out; 0 if it is not among the last. */
  #ballotsBack(ballot: Ballot): number {
    const told = this.#ballots.length;
    for (let back = 1; back <= BALLOTS_BACK_MAX && back <= told; back += 1) {
      const known = this.#ballots[told - back];
      if (known !== undefined && (known === ballot || sameBallot(known, ballot))) return back;
    }
    return 0;
  }

  #grow(): void {
    const larger = new Uint8Array(2 * this.#numbers.length);
    larger.set(this.#numbers);
    this.#numbers = larger;
  }
}
