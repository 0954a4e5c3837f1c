import { BadInputError, ValueError, type ValueIssue } from '../common/contract/errors.ts';
import { differencesOf } from './differences.ts';
import type { Decided } from './outcomes.ts';

/** The parts of a Standard Schema (standardschema.dev) that are used. */
export interface StandardSchema<Input = unknown, Output = Input> {
  readonly '~standard': {
    readonly validate: (value: unknown) => Validated<Output> | Promise<Validated<Output>>;
    /** For the compiler only; absent at run time. */
    readonly types?: { readonly input: Input; readonly output: Output } | undefined;
  };
}

type Validated<Output> =
  { readonly value: Output; readonly issues?: undefined } | { readonly issues: readonly ValueIssue[] };

type TypesOf<Schema extends StandardSchema> = NonNullable<Schema['~standard']['types']>;
/** The values that a schema takes. */
export type InputOf<Schema extends StandardSchema> = TypesOf<Schema>['input'];
/** The values that a schema returns. */
export type OutputOf<Schema extends StandardSchema> = TypesOf<Schema>['output'];

/**
 * Checks a schema.
 * @throws BadInputError if it is no Standard Schema.
 */
export function assertSchema(schema: Partial<StandardSchema> | undefined): void {
  if (typeof schema?.['~standard']?.validate === 'function') return;
  throw new BadInputError('The schema is not a Standard Schema. Pass one of zod 3.24 or later, valibot or arktype.');
}

/**
 * Returns the output of the schema for a value that is to be written.
 * @throws BadInputError if it does not match.
 */
export async function outputOf(
  schema: StandardSchema,
  name: string,
  value: unknown,
  what = 'The value',
): Promise<unknown> {
  const validated = await schema['~standard'].validate(value);
  if (validated.issues === undefined) return validated.value;
  const why = `${what} for register ${name} does not fit its schema, so nothing was sent: ${sentenceOf(validated.issues)}`;
  throw new BadInputError(why, undefined, validated.issues);
}

/**
 * Returns the output that every reader will get for a value that is to be written.
 * @param stored returns a new copy of the value as a reader decodes it. A schema may change its input.
 * @throws BadInputError if that does not match the schema, or if the schema gives another output each time.
 */
export async function lastingOutputOf(
  schema: StandardSchema,
  name: string,
  stored: () => unknown,
  what?: string,
): Promise<unknown> {
  const output = await outputOf(schema, name, stored(), what);
  const changes = differencesOf(stored(), output);
  if (changes.length === 0) return output;
  const seen = lastingChangesOf.get(schema) ?? new Set();
  const paths = [...new Set(changes.map(({ path }) => path.replaceAll(/\[\d+]/g, '[]')))].join();
  if (!seen.has(paths) && seen.size < CHANGES_MAX) awaitClockTick();
  const [generated] = differencesOf(output, await outputOf(schema, name, stored(), what));
  if (generated !== undefined) {
    throw new BadInputError(
      `The schema generates ${generated.path} for register ${name}, so nothing was sent: each read would return another value. Set it in the value that you write.`,
    );
  }
  if (seen.size < CHANGES_MAX) lastingChangesOf.set(schema, seen.add(paths));
  return output;
}

/**
 * The changes of each schema, by their paths, that gave the same output in two different milliseconds. A default that
 * is the present time shows only that way, and waiting for the clock at each write would be slow.
 */
const lastingChangesOf = new WeakMap<StandardSchema, Set<string>>();
const CHANGES_MAX = 1_000;
/** Enough turns for a millisecond. A fake clock never ticks, and a fake timer would never fire. */
const TICK_TURNS_MAX = 100_000;

function awaitClockTick(): void {
  const startedMs = Date.now();
  for (let turns = 0; turns < TICK_TURNS_MAX && Date.now() === startedMs;) turns += 1;
}

/**
 * Returns the output of the schema for the value of a register.
 * @throws ValueError if the value does not match.
 */
export async function fitted(
  schema: StandardSchema,
  { name, value, bytes }: Pick<Decided, 'name' | 'value' | 'bytes'>,
): Promise<unknown> {
  const validated = await schema['~standard'].validate(value);
  if (validated.issues === undefined) return validated.value;
  const why = `Register ${name} has a value that does not fit the schema: ${sentenceOf(validated.issues)} The error has its bytes.`;
  throw new ValueError(name, bytes, validated.issues, why);
}

function sentenceOf(issues: readonly ValueIssue[]): string {
  return issues.map(({ message, path = [] }) => `${path.map(keyOf).join('.') || 'value'}: ${message}`).join('; ');
}

function keyOf(part: PropertyKey | { readonly key: PropertyKey }): string {
  return String(typeof part === 'object' ? part.key : part);
}
