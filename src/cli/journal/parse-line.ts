import { firstNotAllowed, nameOfCharacter } from '../../characters.ts';
import { parseExactly } from '../../client/exact-json.ts';
import { bytesOfBase64 } from '../../contract/json-bytes.ts';
import { problemWithBlanksAround, problemWithName, problemWithOpId } from '../../contract/names.ts';
import { firstForeignByte } from '../byte-lines.ts';

/** A register in a line of an export. */
export interface ExportedRegister {
  readonly name: string;
  readonly bytes: Uint8Array;
  /** The operation that wrote it. Undefined if a line that was written by hand has none. */
  readonly opId: string | undefined;
}

const BLANKS = /[ \t\r\n]*/y;
/** Matches the valid part of a text, without the quote that ends it (RFC 8259 §7). */
const TEXT = /"[ !#-[\]-\uffff]*(?:\\(?:["\\/bfnrt]|u[0-9a-fA-F]{4})[ !#-[\]-\uffff]*)*/y;
/** Matches a number, a literal, or whatever people write instead. */
const WORD = /[^\s"',:[\]{}]+/y;
const LITERAL = /^(?:true|false|null|-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?)$/;
/** The longest word that a message shows. */
const SHOWN_LENGTH_MAX = 32;

/** Forms of other languages that JSON does not have, and what to do. */
const HABITS: readonly (readonly [RegExp, string])[] = [
  [/^(?:\/\/|\/\*|#|--)/, 'JSON has no comments, so delete it'],
  [/^(?:```|~~~)/, 'it is the fence of a code block, so delete that line'],
  [/^[+-]?(?:nan|inf|infinity)\b/i, 'JSON has no such number, so write null, or a text in double quotes'],
  [/^(?:none|nil|undefined)\b/i, 'JSON has no such value, so write null'],
  [/^(?:true|false|null)\b/i, 'write it in lower case'],
  [/^['`´‘’“”„«»]/, 'JSON needs plain double quotes'],
  [/^[+\-.\d]/, 'JSON needs a number without a plus or zeros before it, and with digits around its point'],
  [/^[\s\p{Cf}]/u, 'JSON needs a plain space'],
];

class JsonSyntaxError extends Error {}

/**
 * Describes the place where a line stops being JSON, or where JavaScript would read another value. Returns undefined
 * if there is none.
 */
function faultInJson(text: string): string | undefined {
  try {
    new JsonScanner(text).read();
    return undefined;
  } catch (error) {
    if (error instanceof JsonSyntaxError) return error.message;
    throw error;
  }
}

/**
 * Reads one value. It keeps a list of open brackets instead of calling itself, because values may be nested deeper
 * than the stack.
 */
class JsonScanner {
  readonly #text: string;
  #at = 0;
  /** The names of the fields so far for each open object; undefined for each open array. */
  readonly #open: (Set<string> | undefined)[] = [];

  constructor(text: string) {
    this.#text = text;
  }

  read(): void {
    do {
      const names = this.#open.at(-1);
      if (names !== undefined) this.#name(names);
      if (this.#value()) this.#close();
    } while (this.#open.length > 0);
    if (this.#peek() === ',') this.#fail('a comma at its end', 'delete it');
    if (this.#peek() === '') return;
    if (this.#text[this.#at - 1] === '\r') this.#fail('a CR alone', 'end each line with LF or CRLF', this.#at - 1);
    this.#unexpected('write each register on its own line');
  }

  /** Reads a value, or the bracket that begins one. Returns whether it is complete. */
  #value(): boolean {
    const bracket = this.#peek();
    if (bracket === '{' || bracket === '[') {
      this.#at += 1;
      this.#open.push(bracket === '{' ? new Set() : undefined);
      return this.#peek() === (bracket === '{' ? '}' : ']');
    }
    if (bracket === '"') this.#string();
    else this.#word();
    return true;
  }

  /** Reads the name of a field, and its colon. */
  #name(names: Set<string>): void {
    const start = this.#at;
    if (this.#peek() !== '"') this.#unexpected('the name of a field in double quotes belongs there');
    const name = this.#string();
    if (names.has(name)) this.#fail(`${shown(name)} twice in one object`, 'delete one of them', start);
    names.add(name);
    if (this.#peek() !== ':') this.#unexpected('a colon belongs there');
    this.#at += 1;
  }

  #string(): string {
    const start = this.#at;
    this.#match(TEXT);
    const next = this.#text[this.#at];
    if (next === undefined) return this.#cutOff();
    if (next === '\\') this.#fail('a lone backslash', 'write two for one');
    if (next !== '"') this.#fail(nameOfCharacter(next), `write ${JSON.stringify(next).slice(1, -1)} for it`);
    this.#at += 1;
    return JSON.parse(this.#text.slice(start, this.#at));
  }

  #word(): void {
    const start = this.#at;
    const word = this.#match(WORD);
    if (!LITERAL.test(word)) {
      this.#at = start;
      this.#unexpected(
        this.#open.length > 0
          ? 'a value belongs there'
          : 'each line is a register, such as {"register":"orders.17","value":1}',
      );
    }
    if (parseExactly(Buffer.from(word)) !== undefined) return;
    const wayOut = 'write it as a text in double quotes, or the bytes of the value as "base64"';
    this.#fail(`the number ${shown(word)}, with more digits than JavaScript keeps`, wayOut, start);
  }

  /** Reads the closing brackets after a value, and a comma if more follows. */
  #close(): void {
    while (this.#open.length > 0) {
      const bracket = this.#open.at(-1) === undefined ? ']' : '}';
      const next = this.#peek();
      if (next !== bracket && next !== ',') this.#unexpected(`a comma or ${bracket} belongs there`);
      const start = this.#at;
      this.#at += 1;
      if (next === bracket) this.#open.pop();
      else if (this.#peek() === bracket) this.#fail(`a comma before ${bracket}`, 'delete it', start);
      else return;
    }
  }

  /** Returns the next character that is not white space. Empty at the end. */
  #peek(): string {
    this.#match(BLANKS);
    return this.#text[this.#at] ?? '';
  }

  #match(pattern: RegExp): string {
    pattern.lastIndex = this.#at;
    const [found = ''] = pattern.exec(this.#text) ?? [];
    this.#at += found.length;
    return found;
  }

  /**
   * Refuses the next character.
   * @param rule what JSON requires there.
   */
  #unexpected(rule: string): never {
    const rest = this.#text.slice(this.#at, this.#at + 2 * SHOWN_LENGTH_MAX);
    if (rest === '') this.#cutOff();
    const [, habit = rule] = HABITS.find(([pattern]) => pattern.test(rest)) ?? [];
    const [word] = /^[\w+.-]+/.exec(rest) ?? [];
    const [character = ''] = rest;
    this.#fail(word === undefined ? nameOfCharacter(character) : shown(word), habit);
  }

  #cutOff(): never {
    throw new JsonSyntaxError('it ends in the middle. A register needs a line of its own: use `jq -c .`.');
  }

  #fail(what: string, wayOut: string, at = this.#at): never {
    const place = Array.from(this.#text.slice(0, at)).length + 1;
    throw new JsonSyntaxError(`it has ${what} (character ${place}): ${wayOut}.`);
  }
}

function shown(text: string): string {
  return text.length > SHOWN_LENGTH_MAX ? `${text.slice(0, SHOWN_LENGTH_MAX)}…` : text;
}

/** The longest line: the largest value of NATS as base64, and its name. */
export const LINE_BYTES_MAX = 100_000_000;
/**
 * The invisible character with which Windows marks a file as UTF-8. It can also be in the middle, if files were
 * joined.
 */
const MARK = Buffer.from('\ufeff');

const LIST = "it begins a list. `jq -c '.[]'` makes a line of each of its registers.";

/**
 * Parses a line.
 * @returns a description of the problem if the line is not a register. Undefined for an empty line.
 */
export function parseLine(line: Buffer): ExportedRegister | string | undefined {
  if (line.length > LINE_BYTES_MAX) return `it is longer than ${LINE_BYTES_MAX} bytes, the limit for a register.`;
  const bytes = line.subarray(0, MARK.length).equals(MARK) ? line.subarray(MARK.length) : line;
  const json = parseExactly(bytes);
  if (json === undefined) return problemWithText(bytes);
  if (Array.isArray(json.value)) return LIST;
  return registerOf(Object(json.value));
}

function problemWithText(bytes: Buffer): string | undefined {
  const foreign = firstForeignByte(bytes);
  if (foreign !== undefined) {
    return `it has ${foreign}, which is not UTF-8. Save the file as UTF-8, one from Windows by iconv -f WINDOWS-1252 -t UTF-8.`;
  }
  const text = bytes.toString();
  if (text.trim() === '') return undefined;
  return text.trimStart().startsWith('[') ? LIST : (faultInJson(text) ?? 'it is nested too deep.');
}

function registerOf({ register: name, opId, ...held }: Readonly<Record<string, unknown>>): ExportedRegister | string {
  if (name === undefined) return 'it needs a field "register" with the name, such as "orders.17".';
  // Many languages write null for an absent field.
  const problem = problemWithName(name) ?? (opId === undefined || opId === null ? undefined : problemWithId(opId));
  const bytes = problem ?? bytesIn(held);
  return typeof bytes === 'string' ? bytes : { name: String(name), bytes, opId: (opId as string | null) ?? undefined };
}

/** Returns the bytes of the value in a line, or a description of the problem. */
function bytesIn({
  value: given,
  base64,
}: {
  readonly value?: unknown;
  readonly base64?: unknown;
}): Uint8Array | string {
  // Beside a "base64", null stands for an absent value.
  const value = given === null && base64 !== undefined ? undefined : given;
  if (base64 === undefined || base64 === null) {
    if (value === undefined) return 'it needs a field "value" with any JSON, or "base64" with bytes.';
    return jsonBytesOf(value) ?? 'its value is nested too deep. Write its bytes as "base64".';
  }
  if (value !== undefined) return 'it has both "value" and "base64". Delete one.';
  const wrong = firstNotAllowed(String(base64), /[A-Za-z0-9+/=]/);
  const because = wrong === undefined ? '' : `, because it has ${wrong}`;
  return (
    bytesOfBase64(String(base64)) ?? `its "base64" is not base64${because}: it takes A-Z a-z 0-9 + /, and = at the end.`
  );
}

function jsonBytesOf(value: unknown): Uint8Array | undefined {
  try {
    return Buffer.from(JSON.stringify(value));
  } catch {
    return undefined; // It is nested too deeply for that.
  }
}

function problemWithId(opId: unknown): string | undefined {
  return problemWithOpId(opId) ?? problemWithBlanksAround(String(opId));
}
