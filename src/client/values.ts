import { BadInputError } from '../common/contract/errors.ts';
import { asError } from '../common/thrown.ts';
import { parseExactly } from './exact-json.ts';
import type { Codec } from './options.ts';

/**
 * Converts a value to one that JSON can hold: null, booleans, text, finite numbers except -0, and arrays and objects
 * of these. Like `JSON.stringify`, it calls `toJSON`, leaves out undefined members, and takes the own members of an
 * object of a class.
 * @throws BadInputError for anything that `JSON.stringify` would silently lose or change, such as "value.total is
 * NaN".
 */
function plainJsonOf(value: unknown): unknown {
  return present('value', plainAt('value', '', value, new Set()));
}

/** Converts the value at a path to a copy. It reads each member once, so a getter cannot change a checked value. */
function plainAt(path: string, key: string, value: unknown, above: Set<object>): unknown {
  const given = givenBy(path, key, value);
  switch (typeof given) {
    case 'string':
    case 'boolean':
    case 'undefined':
      return given;
    case 'number':
      if (Object.is(given, -0)) throw unfit(`${path} is -0`);
      if (!Number.isFinite(given)) throw unfit(`${path} is ${given}`);
      return given;
    case 'object':
      return given === null ? null : plainInside(path, given, above);
    default:
      throw unfit(`${path} is a ${typeof given}`);
  }
}

/** Returns the result of `toJSON`, if the value has that method. Some programs add one to BigInt. */
function givenBy(path: string, key: string, value: unknown): unknown {
  if (value === null || (typeof value !== 'object' && typeof value !== 'bigint')) return value;
  const { toJSON } = value as { readonly toJSON?: unknown };
  if (typeof toJSON !== 'function') return value;
  if (tagOf(value) === '[object Date]' && Number.isNaN(Number(value))) throw unfit(`${path} is an invalid Date`);
  return toJSON.call(value, key);
}

function plainInside(path: string, value: object, above: Set<object>): object {
  if (above.has(value)) throw unfit(`${path} is a part of itself`);
  assertKind(path, value);
  above.add(value);
  const plain = Array.isArray(value) ? plainArray(path, value, above) : plainObject(path, value, above);
  above.delete(value);
  return plain;
}

/** Checks that the data of an object is in its own members. JSON would lose other data. */
function assertKind(path: string, value: object): void {
  const isOrdinary = Array.isArray(value) || (tagOf(value) === '[object Object]' && hasOwnData(value));
  if (!isOrdinary || Symbol.toStringTag in value) throw unfit(`${path} is ${kindOf(value)}`);
  const symbol = Object.getOwnPropertySymbols(value).find((key) =>
    Object.prototype.propertyIsEnumerable.call(value, key),
  );
  if (symbol !== undefined) throw unfit(`${path} has ${String(symbol)} as a key`);
}

function plainArray(path: string, array: readonly unknown[], above: Set<object>): object {
  const plain: unknown[] = [];
  for (let index = 0; index < array.length; index += 1) {
    const at = `${path}[${index}]`;
    if (!(index in array)) throw unfit(`${at} is missing`);
    plain.push(present(at, plainAt(at, String(index), array[index], above)));
  }
  const named = Object.keys(array)[array.length];
  if (named !== undefined) throw unfit(`${path} is an array with a property ${JSON.stringify(named)}`);
  return plain;
}

function plainObject(path: string, value: object, above: Set<object>): object {
  const plain: Record<string, unknown> = { ...value };
  for (const key of Object.keys(plain)) plain[key] = plainAt(pathOf(path, key), key, plain[key], above);
  return plain;
}

/** Returns the path of a member, as in source code. */
export function pathOf(path: string, key: string): string {
  return /^[A-Za-z_$][\w$]*$/.test(key) ? `${path}.${key}` : `${path}[${JSON.stringify(key)}]`;
}

/** Checks that a value is not undefined. Only members of objects may be: JSON leaves them out. */
function present(path: string, value: unknown): unknown {
  if (value === undefined) throw unfit(`${path} is undefined`);
  return value;
}

/** Returns whether an object has own members, or its class cannot hide data elsewhere. */
function hasOwnData(value: object): boolean {
  const prototype = Object.getPrototypeOf(value);
  return prototype === null || Object.getPrototypeOf(prototype) === null || Object.keys(value).length > 0;
}

function tagOf(value: unknown): string {
  return Object.prototype.toString.call(value);
}

function kindOf(value: object): string {
  const name = Object.getPrototypeOf(value)?.constructor?.name;
  return typeof name === 'string' && name !== '' && name !== 'Object' ? `of class ${name}` : 'not a plain object';
}

function unfit(problem: string): BadInputError {
  return new BadInputError(
    `${problem}, which JSON does not preserve. Nothing was sent. Use null, booleans, strings, finite numbers, arrays and plain objects of these, or bytes, or another codec.`,
  );
}

const UTF8 = new TextEncoder();

/** Exact JSON. Values that JSON would silently lose or change are refused when written, and stay bytes when read. */
export const EXACT_JSON: Codec = {
  encode: (value) => UTF8.encode(JSON.stringify(plainJsonOf(value))),
  decode(bytes) {
    const json = parseExactly(bytes);
    return json === undefined ? bytes : json.value;
  },
};

/** A value that is ready to be sent. */
export interface Encoded {
  /** A copy of its own: a retry has to send the same bytes. */
  readonly bytes: Uint8Array;
  /** The bytes as JSON text, if they were made from it. Parsing the text is cheaper than parsing the bytes. */
  readonly json: string | undefined;
}

/** Converts a value to the bytes to write. */
export function encoded(codec: Codec, value: unknown): Encoded {
  try {
    const given = bytesOf(value);
    if (given !== undefined) return { bytes: given, json: undefined };
    if (codec === EXACT_JSON) {
      const json = JSON.stringify(plainJsonOf(value));
      return { bytes: UTF8.encode(json), json };
    }
    const bytes = bytesOf(codec.encode(value));
    if (bytes !== undefined) return { bytes, json: undefined };
  } catch (error) {
    if (error instanceof BadInputError) throw error;
    const why = asError(error).message;
    throw new BadInputError(`The value cannot be encoded, so nothing was sent: ${why}`, error);
  }
  throw new BadInputError('The codec did not return bytes for the value, so nothing was sent.');
}

/** Returns a written value as a reader will get it. */
export function readBack(codec: Codec, { bytes, json }: Encoded): unknown {
  return json === undefined ? valueOfBytes(codec, bytes) : JSON.parse(json);
}

/** Decodes the value of a register. Returns the bytes if the codec cannot read them. */
export function valueOfBytes(codec: Codec, bytes: Uint8Array): unknown {
  try {
    return codec.decode(bytes);
  } catch {
    // The outcome of the operation is known, and an error of the codec must not hide it.
    return bytes;
  }
}

/**
 * Copies bytes of any view. Returns undefined for other values.
 * @throws for a view that has lost its buffer.
 */
function bytesOf(value: unknown): Uint8Array | undefined {
  if (ArrayBuffer.isView(value)) {
    return new Uint8Array(new Uint8Array(value.buffer, value.byteOffset, value.byteLength));
  }
  return isBuffer(value) ? new Uint8Array(new Uint8Array(value)) : undefined;
}

/** Returns whether a value is written as it is, without the codec. */
export function isBytes(value: unknown): boolean {
  return ArrayBuffer.isView(value) || isBuffer(value);
}

/** Recognizes a buffer, also of another realm. */
function isBuffer(value: unknown): value is ArrayBufferLike {
  if (typeof value !== 'object') return false;
  return ['[object ArrayBuffer]', '[object SharedArrayBuffer]'].includes(Object.prototype.toString.call(value));
}
