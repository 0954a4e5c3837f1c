import { RefusedError } from '../contract/errors.ts';
import { isWithin, literalIn, RecentNames } from '../contract/names.ts';
import type { ClientOperations } from './operations.ts';
import type { CallOptions } from './options.ts';

/** The number of names that a list remembers at least, to leave out duplicates. */
const REMEMBERED_NAMES = 100_000;

/** A page of a list, as the service sends it. */
interface ListReply {
  readonly registers: readonly { readonly register: string }[];
  readonly after?: string;
}

/** Lists the names of decided registers. Starts over if the member that has the next page is gone. */
export async function* namesOf(
  operations: ClientOperations,
  pattern: string,
  options: CallOptions,
): AsyncGenerator<string, void> {
  const scopes = scopesOf(pattern, operations.scopeOf);
  const ask = async (after?: string): Promise<ListReply> => {
    for (;;) {
      try {
        const { bytes } = await operations.list({ list: pattern, after }, scopes[0], options);
        return JSON.parse(new TextDecoder().decode(bytes));
      } catch (error) {
        if (!isRefused(error, 403) || scopes.length === 1) throw error;
        scopes.shift();
      }
    }
  };
  const begin = (after?: string) => {
    const page = ask(after);
    // The caller may leave the loop before it reads the page.
    page.catch(() => undefined);
    return page;
  };
  const seen = new RecentNames(REMEMBERED_NAMES);
  for (let coming: Promise<ListReply> | undefined = begin(); coming !== undefined; ) {
    try {
      const { registers, after }: ListReply = await coming;
      coming = after === undefined ? undefined : begin(after);
      yield* registers.map(({ register }) => register).filter((name) => seen.add(name));
    } catch (error) {
      if (isRefused(error, 400)) throw earlierRelease(error);
      if (!isRefused(error, 410)) throw error;
      coming = begin();
    }
  }
}

/**
 * Returns the scopes to ask in, in this order: the next one is for the case that NATS does not permit the one before.
 * Undefined stands for all registers.
 */
function scopesOf(pattern: string, scopeOf: (name: string) => string | undefined): (string | undefined)[] {
  const literal = literalIn(pattern);
  const scope = literal === undefined ? undefined : scopeOf(literal);
  return scope === undefined || scope === literal || !isWithin(scope, pattern) ? [literal] : [scope, literal];
}

function isRefused(error: unknown, status: number): boolean {
  return RefusedError.is(error) && error.status === status;
}

/** Explains a 400. The request of the library is well-formed, so the member is too old to know lists. */
function earlierRelease(cause: unknown): RefusedError {
  const what =
    'The registers were not listed: a member runs an earlier release of stele, which has no lists. Upgrade it.';
  return new RefusedError(503, what, cause);
}
