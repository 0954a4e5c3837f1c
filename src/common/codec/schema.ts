import { ENTRIES_MAX, Malformed, NUMBER_MAX, UnknownKind } from './malformed.ts';
import type { Reader } from './reader.ts';
import type { Writer } from './writer.ts';

/** Writes and reads one kind of thing, from one declaration. `put` can write everything that `read` gives. */
export interface BinaryCodec<T> {
  put(out: Writer, value: T): void;
  /** @throws Malformed for bytes that `put` does not write. */
  read(from: Reader): T;
}

type Fields<T> = { readonly [K in keyof T]-?: BinaryCodec<T[K]> };
type Variants<T extends { readonly type: string }> = {
  readonly [K in T['type']]: readonly [code: number, fields: Fields<Omit<Extract<T, { readonly type: K }>, 'type'>>];
};
type AnyCodec = BinaryCodec<unknown>;

/** A whole number from `min` on. */
export function whole(min: number, what: string): BinaryCodec<number> {
  return {
    put: (out, value) => out.number(value),
    read: (from) => {
      const value = from.number();
      if (value < min) throw new Malformed(`${what} is not a whole number from ${min} to ${NUMBER_MAX}`);
      return value;
    },
  };
}

/** One of a few constants, written as its place in the list. Add new ones only at the end. */
export function oneOf<T>(what: string, ...values: readonly T[]): BinaryCodec<T> {
  return {
    put: (out, value) => out.number(values.indexOf(value)),
    read: (from) => {
      const place = from.number();
      if (place >= values.length) throw new Malformed(`${what} is of no known kind`);
      return values[place] as T;
    },
  };
}

export function flag(what: string): BinaryCodec<boolean> {
  return oneOf(what, false, true);
}

/** A list of up to `max` entries, after their count. */
export function list<T>(entry: BinaryCodec<T>, what: string, max = ENTRIES_MAX): BinaryCodec<readonly T[]> {
  const check = (count: number) => {
    if (count > max) throw new Malformed(`there are ${count} ${what}, and ${max} is the most`);
    return count;
  };
  return {
    put: (out, entries) => {
      out.number(check(entries.length));
      for (const one of entries) entry.put(out, one);
    },
    read: (from) => {
      const entries: T[] = [];
      for (let left = check(from.number()); left > 0; left -= 1) entries.push(entry.read(from));
      return entries;
    },
  };
}

/** The entries up to the end of the record, as its last field. Each entry begins with a number. */
export function rest<T>(entry: BinaryCodec<T>): BinaryCodec<readonly T[]> {
  return {
    put: (out, entries) => {
      for (const one of entries) entry.put(out, one);
    },
    read: (from) => {
      const entries: T[] = [];
      while (from.hasMore) {
        if (entries.length === ENTRIES_MAX) throw new Malformed(`it has more than ${ENTRIES_MAX} entries`);
        entries.push(entry.read(from));
      }
      return entries;
    },
  };
}

export function maybe<T>(inner: BinaryCodec<T>, what: string): BinaryCodec<T | null> {
  const isThere = flag(what);
  return {
    put: (out, value) => {
      isThere.put(out, value !== null);
      if (value !== null) inner.put(out, value);
    },
    read: (from) => (isThere.read(from) ? inner.read(from) : null),
  };
}

/** A field that was added to the end of a record. It takes no bytes if it is undefined, as in earlier records. */
export function added<T>(inner: BinaryCodec<T>): BinaryCodec<T | undefined> {
  return {
    put: (out, value) => {
      if (value !== undefined) inner.put(out, value);
    },
    read: (from) => (from.hasMore ? inner.read(from) : undefined),
  };
}

/** Fields, in the order in which they are declared. */
export function struct<T extends object>(fields: Fields<T>): BinaryCodec<T> {
  const entries = Object.entries(fields) as [keyof T & string, AnyCodec][];
  return {
    put: (out, value) => {
      for (const [key, field] of entries) field.put(out, value[key]);
    },
    read: (from) => {
      const value: Record<string, unknown> = {};
      for (const [key, field] of entries) value[key] = field.read(from);
      return value as T;
    },
  };
}

/** One of several structs. Their `type` is written as a code, which never changes its meaning. */
export function tagged<T extends { readonly type: string }>(what: string, variants: Variants<T>): BinaryCodec<T> {
  interface Variant {
    readonly code: number;
    readonly type: string;
    readonly entries: readonly [string, AnyCodec][];
  }
  const byType = new Map<string, Variant>();
  const byCode: Variant[] = [];
  for (const [type, [code, fields]] of Object.entries(variants) as [string, [number, Record<string, AnyCodec>]][]) {
    const variant = { code, type, entries: Object.entries(fields) };
    byType.set(type, variant);
    byCode[code] = variant;
  }
  return {
    put: (out, value) => {
      const { code, entries } = byType.get(value.type) as Variant;
      out.number(code);
      for (const [key, field] of entries) field.put(out, (value as Record<string, unknown>)[key]);
    },
    read: (from) => {
      const variant = byCode[from.number()];
      if (variant === undefined) throw new UnknownKind(`${what} is of no known kind`);
      const value: Record<string, unknown> = { type: variant.type };
      for (const [key, field] of variant.entries) value[key] = field.read(from);
      return value as unknown as T;
    },
  };
}
