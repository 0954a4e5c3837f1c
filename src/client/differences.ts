import { pathOf } from './values.ts';

/** A place where two values differ, with the kind of each, such as "a Date" and "text". */
export interface Difference {
  readonly path: string;
  readonly one: string;
  readonly other: string;
}

/**
 * Compares two values by their contents. A missing member equals an undefined one, an object of a class without methods
 * equals a plain one, and any two functions are equal.
 */
export function differencesOf(one: unknown, other: unknown): Difference[] {
  const differences: Difference[] = [];
  const keys: (string | number)[] = [];
  const above = new Set<unknown>();
  const compare = (left: unknown, right: unknown): void => {
    if (Object.is(left, right) || above.has(left)) return;
    const kinds = { one: kindOf(left), other: kindOf(right) };
    if (kinds.one !== kinds.other || Object(left) !== left) {
      differences.push({ path: keys.reduce(pathBelow, 'value'), ...kinds });
      return;
    }
    above.add(left);
    const [lefts, rights] = [partsOf(left as object), partsOf(right as object)];
    for (const key of keysOf(lefts, rights)) {
      keys.push(key);
      compare(ownIn(lefts, key), ownIn(rights, key));
      keys.pop();
    }
    above.delete(left);
  };
  compare(one, other);
  return differences;
}

function pathBelow(path: string, key: string | number): string {
  return typeof key === 'number' ? `${path}[${key}]` : pathOf(path, key);
}

/** Returns the contents of an object as an object or an array. */
function partsOf(value: object): object {
  if (value instanceof Date) return { time: value.getTime() };
  if (value instanceof Map || value instanceof Set) return [...value];
  return ArrayBuffer.isView(value) ? [...new Uint8Array(value.buffer, value.byteOffset, value.byteLength)] : value;
}

function keysOf(one: object, other: object): Iterable<string | number> {
  if (Array.isArray(one) && Array.isArray(other)) return (one.length < other.length ? other : one).keys();
  return new Set([...Object.keys(one), ...Object.keys(other)]);
}

function ownIn(value: object, key: string | number): unknown {
  return Object.hasOwn(value, key) ? Reflect.get(value, key) : undefined;
}

function kindOf(value: unknown): string {
  if (value === undefined || value === null) return String(value);
  if (typeof value !== 'object') return typeof value === 'string' ? 'text' : `a ${typeof value}`;
  if (Array.isArray(value)) return 'an array';
  if (!hasMethods(value)) return 'a plain object';
  const name = Object.getPrototypeOf(value).constructor?.name;
  return name === 'Date' ? 'a Date' : `of class ${name}`;
}

/** Returns whether an object inherits anything beyond what every object does. */
function hasMethods(value: object): boolean {
  const prototype = Object.getPrototypeOf(value);
  if (prototype === null || Object.getPrototypeOf(prototype) === null) return false;
  return Reflect.ownKeys(prototype).some((key) => key !== 'constructor') || hasMethods(prototype);
}
