/*
 * Finds the text of a member in a JSON object. JSON.parse turns 12345678901234567890 and 1.0 into other
 * numbers. A register must keep exactly what it was given, so it stores the text itself.
 */

/**
 * Returns the exact text of one member of an object, or of each object in an array. If a key appears several
 * times, the last one counts, as in JSON.parse.
 * @param text an object or an array that JSON.parse has accepted.
 * @param onRepeat called for each repeated key, with the index of its object, counted from 0.
 * @returns one entry for an object, or one for each element of an array; undefined if an object lacks the
 * member.
 */
export function memberSlices(
  text: string,
  key: string,
  onRepeat: (index: number, key: string) => void = () => undefined,
): (string | undefined)[] {
  const scanner = new Scanner(text, key);
  if (scanner.peek() === OPEN_OBJECT) return [scanner.member((repeated) => onRepeat(0, repeated))];
  const slices: (string | undefined)[] = [];
  for (let more = scanner.enter(CLOSE_ARRAY); more; more = scanner.next(CLOSE_ARRAY)) {
    const index = slices.length;
    if (scanner.peek() === OPEN_OBJECT) slices.push(scanner.member((repeated) => onRepeat(index, repeated)));
    else {
      scanner.skip();
      slices.push(undefined);
    }
  }
  return slices;
}

const QUOTE = 0x22;
const COMMA = 0x2c;
const OPEN_ARRAY = 0x5b;
const BACKSLASH = 0x5c;
const CLOSE_ARRAY = 0x5d;
const OPEN_OBJECT = 0x7b;
const CLOSE_OBJECT = 0x7d;

/**
 * Walks through valid JSON text. It compares character codes, because strings of one character are far
 * slower.
 */
class Scanner {
  readonly #text: string;
  readonly #key: string;
  #at = 0;

  constructor(text: string, key: string) {
    this.#text = text;
    this.#key = key;
  }

  /** Returns the code of the next character that is not white space, or NaN at the end. */
  peek(): number {
    let code = this.#text.charCodeAt(this.#at);
    while (isSpace(code)) {
      this.#at += 1;
      code = this.#text.charCodeAt(this.#at);
    }
    return code;
  }

  /** Skips an opening bracket. Returns whether anything precedes the closing one. */
  enter(close: number): boolean {
    this.peek();
    this.#at += 1;
    return this.#stopAt(close);
  }

  /** Skips a comma or the closing bracket. Returns whether anything follows. */
  next(close: number): boolean {
    if (!this.#stopAt(close)) return false;
    this.#at += 1;
    return true;
  }

  /** Skips an object. Returns the text of its member `key`. */
  member(onRepeat: (key: string) => void): string | undefined {
    const keys = new Set<string>();
    let slice: string | undefined;
    for (let more = this.enter(CLOSE_OBJECT); more; more = this.next(CLOSE_OBJECT)) {
      this.peek();
      const start = this.#at;
      this.#string();
      const key = this.#keyFrom(start);
      if (keys.has(key)) onRepeat(key);
      keys.add(key);
      this.peek();
      // The colon.
      this.#at += 1;
      this.peek();
      const valueStart = this.#at;
      this.skip();
      if (key === this.#key) slice = this.#text.slice(valueStart, this.#at);
    }
    return slice;
  }

  /** Skips any value. */
  skip(): void {
    const first = this.peek();
    if (first === QUOTE) this.#string();
    else if (first === OPEN_OBJECT || first === OPEN_ARRAY) this.#nested();
    else while (isOfPrimitive(this.#text.charCodeAt(this.#at))) this.#at += 1;
  }

  /** Counts brackets instead of calling itself, because values may be nested deeper than the stack. */
  #nested(): void {
    let depth = 0;
    do {
      const code = this.#text.charCodeAt(this.#at);
      if (code === QUOTE) {
        this.#string();
        continue;
      }
      if (code === OPEN_OBJECT || code === OPEN_ARRAY) depth += 1;
      if (code === CLOSE_OBJECT || code === CLOSE_ARRAY) depth -= 1;
      this.#at += 1;
    } while (depth > 0 && this.#at < this.#text.length);
  }

  #string(): void {
    let end = this.#text.indexOf('"', this.#at + 1);
    while (end !== -1 && this.#isEscaped(end)) end = this.#text.indexOf('"', end + 1);
    this.#at = end === -1 ? this.#text.length : end + 1;
  }

  /** Returns whether an odd number of backslashes precedes this position. */
  #isEscaped(at: number): boolean {
    let first = at;
    while (this.#text.charCodeAt(first - 1) === BACKSLASH) first -= 1;
    return (at - first) % 2 === 1;
  }

  /** Returns the quoted string from `start` up to this position. */
  #keyFrom(start: number): string {
    const key = this.#text.slice(start + 1, this.#at - 1);
    return key.includes('\\') ? JSON.parse(`"${key}"`) : key;
  }

  /** Returns whether something other than the closing bracket follows. Skips the bracket. */
  #stopAt(close: number): boolean {
    const next = this.peek();
    if (next === close) this.#at += 1;
    return !Number.isNaN(next) && next !== close;
  }
}

function isSpace(code: number): boolean {
  return code === 0x20 || code === 0x0a || code === 0x0d || code === 0x09;
}

/**
 * Returns whether a number or a literal continues. It ends with the text, or at a character that follows
 * values.
 */
function isOfPrimitive(code: number): boolean {
  return code > 0x20 && code !== COMMA && code !== CLOSE_ARRAY && code !== CLOSE_OBJECT;
}
