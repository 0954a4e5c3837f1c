/*
 * JSON repeats a shared part wherever it occurs, so forty small arrays can stand for terabytes. This check visits each
 * object once, and adds up the size that its JSON would have. The unit is about one character.
 */

/** V8 has no longer string. */
const SIZE_MAX = 2 ** 29;
/** Repeated parts may add this much to any payload, or multiply the size of a larger one by `GROWTH_MAX`. */
const REPEATED_MAX = 2 ** 25;
const GROWTH_MAX = 64;
/** An object costs as much time as many characters do. */
const OBJECT_SIZE = 16;
const UNFINISHED = -1;

/** @throws TypeError for a payload whose JSON has no end, or is out of proportion to it. */
export function assertBounded(payload: unknown): void {
  const sizes = new Map<object, number>();
  let repeated = 0;
  const sizeOf = (value: unknown): number => {
    if (typeof value === 'string') return value.length + 1;
    if (typeof value !== 'object' || value === null) return 1;
    const known = sizes.get(value);
    if (known === UNFINISHED) throw new TypeError('It is circular.');
    repeated += known ?? 0;
    if (known !== undefined) return known;
    sizes.set(value, UNFINISHED);
    let size = OBJECT_SIZE;
    for (const member of membersOf(value)) size += sizeOf(member);
    const holes = holesIn(value);
    repeated += holes;
    size += holes + bytesIn(value);
    sizes.set(value, size);
    return size;
  };
  const size = sizeOf(payload);
  const content = [...sizes.keys()].reduce((sum, value) => sum + bytesIn(value), 0);
  if (size - content > SIZE_MAX || repeated > Math.max(REPEATED_MAX, GROWTH_MAX * (size - repeated))) {
    throw new TypeError('Its JSON would be too large, or would repeat the same parts too often.');
  }
}

/** Returns the names and values that JSON would visit. */
function membersOf(value: { toJSON?: unknown; pipe?: unknown }): unknown[] {
  if (ArrayBuffer.isView(value)) return [];
  const shown = typeof value.toJSON === 'function' ? value.toJSON() : value;
  if (typeof shown !== 'object' || shown === null) return [shown];
  if (typeof shown.pipe === 'function') throw new TypeError('It contains a stream.');
  return Array.isArray(shown) ? Object.values(shown) : [...Object.keys(shown), ...Object.values(shown)];
}

/** Counts the empty slots of an array, which take no memory and become `null`. */
function holesIn(value: object): number {
  return Array.isArray(value) ? Math.max(0, value.length - Object.values(value).length) : 0;
}

function bytesIn(value: object): number {
  if (ArrayBuffer.isView(value) || value instanceof ArrayBuffer) return value.byteLength;
  return value instanceof Blob ? value.size : 0;
}
