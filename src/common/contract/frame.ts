import { asciiIn, putAscii } from '../ascii.ts';
import { BadInputError } from './errors.ts';

/* The binary form of a batch. docs/SERVICE.md describes it for authors of clients. Numbers are big-endian. */

/** The first byte of every frame: its version. */
export const FRAME = 0x01;
/** The lowest first byte of JSON, a tab. */
const JSON_FIRST_MIN = 0x09;
/** The most registers in one frame. */
export const FRAME_ENTRIES_MAX = 4_096;

/** One register of a request. */
export interface FrameEntry {
  readonly name: string;
  /** Empty in a read, and if the service should create one. */
  readonly opId: string;
  /** Empty in a read. */
  readonly value: Uint8Array;
}

/** The result for one register of a request. */
export interface FrameResult {
  readonly outcome: FrameOutcome;
  /** As in HTTP. 0 if there is none. 413: the value does not fit in this reply. */
  readonly code: number;
  /** As `round/member/incarnation`. Empty if nothing is decided. */
  readonly ballot: string;
  /** The id of the operation that the value belongs to. Empty if it is that of the entry. */
  readonly winner: string;
  /** The value of `lost` and `decided`; a sentence of `unknown`, `unavailable` and `refused`. */
  readonly body: Uint8Array;
}

/** The outcomes, encoded by their index: append only. */
const OUTCOMES = ['won', 'lost', 'unknown', 'refused', 'decided', 'empty', 'unavailable'] as const;
export type FrameOutcome = (typeof OUTCOMES)[number];

/** The first byte, and a count. */
const HEAD_BYTES = 3;
/** The sizes of the lengths before the texts and the value of an entry, and of a result. */
const ENTRY_HEAD_BYTES = 6;
const RESULT_HEAD_BYTES = 9;
/** The longest ballot and operation id. */
const RESULT_TEXTS_BYTES_MAX = 15 + 1 + 32 + 1 + 15 + 64;

export function isFrame(payload: Uint8Array): boolean {
  return payload[0] === FRAME;
}

/** Returns the version of a frame, also an unknown one. Undefined for anything else. */
export function frameVersionOf(payload: Uint8Array): number | undefined {
  const first = payload[0] ?? JSON_FIRST_MIN;
  return first < JSON_FIRST_MIN ? first : undefined;
}

/**
 * Checks the version of a frame.
 * @throws BadInputError for another version.
 */
export function assertFrameVersion(version: number): void {
  if (version === FRAME) return;
  throw new BadInputError(
    `The frame has version ${version}, but this release of stele supports version ${FRAME}. Send that one, or run a release that supports both.`,
  );
}

/** Returns the most entries whose outcomes certainly fit in a message of this size, without values and sentences. */
export function frameEntriesMax(payloadBytesMax: number): number {
  const fitting = Math.floor((payloadBytesMax - HEAD_BYTES) / (RESULT_HEAD_BYTES + RESULT_TEXTS_BYTES_MAX));
  return Math.min(FRAME_ENTRIES_MAX, fitting);
}

export function entryBytes({ name, opId, value }: FrameEntry): number {
  return ENTRY_HEAD_BYTES + name.length + opId.length + value.length;
}

/** Returns the size of a reply with these results. */
export function resultsBytes(results: readonly FrameResult[]): number {
  return HEAD_BYTES + sum(results, resultBytes);
}

function resultBytes({ ballot, winner, body }: FrameResult): number {
  return RESULT_HEAD_BYTES + ballot.length + winner.length + body.length;
}

export function encodeEntries(entries: readonly FrameEntry[]): Uint8Array {
  const { bytes, view } = begin(entries.length, sum(entries, entryBytes));
  let at = HEAD_BYTES;
  for (const { name, opId, value } of entries) {
    bytes[at] = name.length;
    bytes[at + 1] = opId.length;
    view.setUint32(at + 2, value.length);
    at = putAscii(bytes, putAscii(bytes, at + ENTRY_HEAD_BYTES, name), opId);
    bytes.set(value, at);
    at += value.length;
  }
  return bytes;
}

/**
 * Decodes the result of `encodeEntries`. Names and ids are not validated. Values are views of the frame.
 * @throws BadInputError for anything else.
 */
export function decodeEntries(frame: Uint8Array): FrameEntry[] {
  return decode(frame, (from) => {
    const nameLength = from.number(1);
    const opIdLength = from.number(1);
    const valueLength = from.number(4);
    return { name: from.text(nameLength), opId: from.text(opIdLength), value: from.bytes(valueLength) };
  });
}

export function encodeResults(results: readonly FrameResult[]): Uint8Array {
  const { bytes, view } = begin(results.length, sum(results, resultBytes));
  let at = HEAD_BYTES;
  for (const { outcome, code, ballot, winner, body } of results) {
    bytes[at] = OUTCOMES.indexOf(outcome);
    view.setUint16(at + 1, code);
    bytes[at + 3] = ballot.length;
    bytes[at + 4] = winner.length;
    view.setUint32(at + 5, body.length);
    at = putAscii(bytes, putAscii(bytes, at + RESULT_HEAD_BYTES, ballot), winner);
    bytes.set(body, at);
    at += body.length;
  }
  return bytes;
}

/**
 * Decodes the result of `encodeResults`. Bodies are views of the frame.
 * @throws BadInputError for anything else.
 */
export function decodeResults(frame: Uint8Array): FrameResult[] {
  return decode(frame, (from) => {
    const outcome = OUTCOMES[from.number(1)];
    if (outcome === undefined) throw new BadInputError('The frame has an unknown outcome.');
    const code = from.number(2);
    const ballotLength = from.number(1);
    const winnerLength = from.number(1);
    const bodyLength = from.number(4);
    return {
      outcome,
      code,
      ballot: from.text(ballotLength),
      winner: from.text(winnerLength),
      body: from.bytes(bodyLength),
    };
  });
}

function begin(count: number, bytesOfAll: number): { readonly bytes: Uint8Array; readonly view: DataView } {
  const bytes = new Uint8Array(HEAD_BYTES + bytesOfAll);
  const view = new DataView(bytes.buffer);
  bytes[0] = FRAME;
  view.setUint16(1, count);
  return { bytes, view };
}

function sum<Item>(items: readonly Item[], bytesOf: (item: Item) => number): number {
  let bytes = 0;
  for (const item of items) bytes += bytesOf(item);
  return bytes;
}

function decode<Item>(frame: Uint8Array, read: (from: FrameReader) => Item): Item[] {
  const from = new FrameReader(frame);
  assertFrameVersion(from.number(1));
  const count = from.number(2);
  if (count > FRAME_ENTRIES_MAX) {
    throw new BadInputError(`The frame has ${count} entries; the limit is ${FRAME_ENTRIES_MAX}. Send it in parts.`);
  }
  const items: Item[] = [];
  while (items.length < count) items.push(read(from));
  from.end();
  return items;
}

export class FrameReader {
  readonly #frame: Uint8Array;
  readonly #view: DataView;
  #at = 0;

  constructor(frame: Uint8Array) {
    this.#frame = frame;
    this.#view = new DataView(frame.buffer, frame.byteOffset, frame.byteLength);
  }

  number(bytes: 1 | 2 | 4): number {
    const at = this.#pass(bytes);
    if (bytes === 1) return this.#view.getUint8(at);
    return bytes === 2 ? this.#view.getUint16(at) : this.#view.getUint32(at);
  }

  text(length: number): string {
    return length === 0 ? '' : asciiIn(this.bytes(length));
  }

  bytes(length: number): Uint8Array {
    const at = this.#pass(length);
    return this.#frame.subarray(at, at + length);
  }

  end(): void {
    const left = this.#frame.length - this.#at;
    if (left > 0) throw new BadInputError(`The frame has ${left} bytes after its last entry: its lengths are wrong.`);
  }

  #pass(length: number): number {
    const at = this.#at;
    this.#at += length;
    if (this.#at <= this.#frame.length) return at;
    throw new BadInputError('The frame ends within an entry: it is shorter than its count and lengths require.');
  }
}
