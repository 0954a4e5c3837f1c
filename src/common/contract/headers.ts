import type { Msg, MsgHdrs } from 'nats';
import { BadInputError } from './errors.ts';

export const OUTCOME_HEADER = 'Register-Outcome';
export const BALLOT_HEADER = 'Register-Ballot';
export const OP_ID_HEADER = 'Register-Op-Id';
/** This header and the next one are from the NATS services protocol. */
export const ERROR_HEADER = 'Nats-Service-Error';
export const ERROR_CODE_HEADER = 'Nats-Service-Error-Code';
/** JetStream keeps one message for each id, so it stores a decision once even if two members publish it. */
export const MESSAGE_ID_HEADER = 'Nats-Msg-Id';
/** JetStream stores the message only if the last one on its subject has this sequence; 0 if there is none. */
export const EXPECTED_SEQUENCE_HEADER = 'Nats-Expected-Last-Subject-Sequence';

/*
 * The code below relies on internals of the NATS library, as `common/nats-libraries/` does. The library handles headers
 * one by one, which costs more than everything else that the service does with a request. If a later version changes
 * these internals, tests for sent headers fail, and received headers are read in the slower way of the library.
 */

/** Encodes text. Buffer takes a quarter to half of the time of TextEncoder, for each message; browsers have none. */
const bytesOf =
  typeof Buffer === 'function' ? (text: string) => Buffer.from(text) : (text: string) => new TextEncoder().encode(text);

/**
 * Builds headers from the text that is sent, once for each message.
 * @param lines `Name: value` lines, each with a line end (`\r\n`).
 */
export function readyHeaders(lines: string): MsgHdrs {
  return new ReadyHeaders(lines);
}

/** Copies ready headers for another message, because a tracing agent appends to those that it gets. */
export function copyOf(headers: MsgHdrs): MsgHdrs {
  return headers instanceof ReadyHeaders ? headers.copy() : headers;
}

const KEY = /^[!-9;-~]*$/;

/**
 * Headers that are parsed only if somebody reads or changes them, such as a tracing agent. The library itself needs
 * only their bytes.
 */
class ReadyHeaders implements MsgHdrs {
  readonly #lines: string;
  #parsed: Map<string, string[]> | undefined;

  constructor(lines: string) {
    this.#lines = lines;
  }

  // Only messages of NATS itself have a status. These are the library's values for all other headers.
  get hasError(): boolean {
    return false;
  }

  get status(): string {
    return '0';
  }

  get code(): number {
    return 0;
  }

  get description(): string {
    return '';
  }

  copy(): ReadyHeaders {
    return new ReadyHeaders(this.#text);
  }

  encode(): Uint8Array {
    return bytesOf(this.toString());
  }

  toString(): string {
    return `NATS/1.0\r\n${this.#text}\r\n`;
  }

  [Symbol.iterator](): IterableIterator<[string, string[]]> {
    return this.#fields.entries();
  }

  keys(): string[] {
    return [...this.#fields.keys()];
  }

  has(name: string, match?: unknown): boolean {
    return this.#keysOf(name, match).length > 0;
  }

  get(name: string, match?: unknown): string {
    // The statistics read every error, so a flooded member would parse the headers of each refusal.
    if (this.#parsed === undefined && match === undefined) return valueIn(this.#lines, name);
    return this.#firstOf(name, match)?.[0] ?? '';
  }

  last(name: string, match?: unknown): string {
    return this.#firstOf(name, match)?.at(-1) ?? '';
  }

  values(name: string, match?: unknown): string[] {
    return this.#keysOf(name, match).flatMap((key) => this.#fields.get(key) ?? []);
  }

  set(name: string, value: string, match?: unknown): void {
    this.delete(name, match);
    this.append(name, value, match);
  }

  append(name: string, value: string, match?: unknown): void {
    if (!KEY.test(name) || /[\r\n]/.test(value)) {
      throw new BadInputError(
        `${JSON.stringify(`${name}: ${value}`)} cannot be a header: a name is printable ASCII without spaces and colons, and a value has no line breaks.`,
      );
    }
    const [key = isCanonical(match) ? canonical(name) : name] = this.#keysOf(name, match);
    this.#fields.set(key, [...(this.#fields.get(key) ?? []), value.trim()]);
  }

  delete(name: string, match?: unknown): void {
    for (const key of this.#keysOf(name, match)) this.#fields.delete(key);
  }

  get #text(): string {
    return this.#parsed === undefined ? this.#lines : linesOf(this.#parsed);
  }

  get #fields(): Map<string, string[]> {
    this.#parsed ??= parse(this.#lines);
    return this.#parsed;
  }

  #firstOf(name: string, match: unknown): string[] | undefined {
    const [key] = this.#keysOf(name, match);
    return key === undefined ? undefined : this.#fields.get(key);
  }

  #keysOf(name: string, match: unknown): string[] {
    if (isAnyCase(match)) return this.keys().filter((key) => key.toLowerCase() === name.toLowerCase());
    const key = isCanonical(match) ? canonical(name) : name;
    return this.#fields.has(key) ? [key] : [];
  }
}

// The match modes are numbers in `nats` 2, and words in `nats-core` 3.
const isCanonical = (match: unknown) => match === 1 || match === 'canonical';
const isAnyCase = (match: unknown) => match === 2 || match === 'insensitive';

/** Capitalizes a name like MIME: `Nats-Msg-Id`. */
function canonical(name: string): string {
  return name.toLowerCase().replace(/(^|-)[a-z]/g, (start) => start.toUpperCase());
}

/** Returns the first value of a header, or an empty string. */
function valueIn(lines: string, name: string): string {
  for (let start = 0, end = lines.indexOf('\r\n'); end >= 0; start = end + 2, end = lines.indexOf('\r\n', start)) {
    const colon = lines.indexOf(':', start);
    if (lines.slice(start, colon) === name) return lines.slice(colon + 1, end).trim();
  }
  return '';
}

function parse(lines: string): Map<string, string[]> {
  const fields = new Map<string, string[]>();
  for (const line of lines.split('\r\n').slice(0, -1)) {
    const end = line.indexOf(':');
    const name = line.slice(0, end);
    fields.set(name, [...(fields.get(name) ?? []), line.slice(end + 1).trim()]);
  }
  return fields;
}

function linesOf(fields: Map<string, string[]>): string {
  let lines = '';
  for (const [name, values] of fields) for (const value of values) lines += `${name}: ${value}\r\n`;
  return lines;
}

/** Returns the bytes of a message's headers. Undefined if it has none, or if the library keeps them elsewhere. */
export function headerBytesOf(message: Msg): Uint8Array | undefined {
  const { _msg, _rdata } = message as Inside;
  const length = _msg?.hdr;
  if (typeof length !== 'number' || length < 0 || !(_rdata instanceof Uint8Array)) return undefined;
  return _rdata.subarray(0, length);
}

/** The library's record of a message: headers and payload in one piece, and the length of the headers. */
interface Inside {
  readonly _msg?: { readonly hdr?: unknown };
  readonly _rdata?: unknown;
}
