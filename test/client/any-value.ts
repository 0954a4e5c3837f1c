import * as fc from 'fast-check';

export const SEEDED = { seed: 33, numRuns: 100 };

class Money {
  readonly cents: number;
  constructor(cents: number) {
    this.cents = cents;
  }
  get euros(): number {
    return this.cents / 100;
  }
}

/** Values that JSON holds exactly. */
export const JSON_VALUE = fc.jsonValue({ maxDepth: 3 }).map((value): unknown => JSON.parse(JSON.stringify(value)));

const AWKWARD = fc.oneof(
  fc.constantFrom(-0, Number.NaN, undefined, 1n, '\ud800', '2026-12-01T00:00:00.000Z'),
  fc.date(),
  fc.uint8Array({ maxLength: 8 }),
  fc.json({ maxDepth: 1 }).map((text) => Buffer.from(text)),
  fc.json({ maxDepth: 1 }).map((text) => new TextEncoder().encode(text)),
  fc.uint8Array({ maxLength: 8 }).map((bytes) => bytes.buffer),
  fc.uint16Array({ maxLength: 4 }),
  fc.integer().map((cents) => new Money(cents)),
  fc.integer().map((number) => ({ toJSON: () => number })),
  fc.constant(new URL('nats://127.0.0.1')),
  fc.constant(new Map([[1, 2]])),
);

/** JSON, and values that JSON would change or lose, alone and inside JSON. */
export const ANY_VALUE: fc.Arbitrary<unknown> = fc.oneof(
  JSON_VALUE,
  AWKWARD,
  fc.record(
    { first: JSON_VALUE, inside: fc.oneof(AWKWARD, fc.array(AWKWARD, { maxLength: 2 })) },
    { noNullPrototype: true },
  ),
);

/** Changes every object and array in a value. */
export function spoil(value: unknown): void {
  if (typeof value !== 'object' || value === null) return;
  for (const member of Object.values(value)) spoil(member);
  if (Array.isArray(value)) value.push('spoilt');
  else Object.assign(value, { spoilt: true });
}

let names = 0;

/** Returns a name that no test has used. */
export function nextName(scope: string): string {
  names += 1;
  return `${scope}.${names}`;
}
