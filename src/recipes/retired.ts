import { RetiredError, UnknownOutcomeError } from '../index.ts';

/** Returns the RetiredError that an error is, or that keeps a write from being settled. */
export function retirementIn(error: unknown): RetiredError | undefined {
  const found = UnknownOutcomeError.is(error) && !error.isRetryable ? error.cause : error;
  return RetiredError.is(found) ? found : undefined;
}

/** Rethrows an error, unless it says that a name is retired. */
export function ignoreRetired(error: unknown): undefined {
  if (retirementIn(error) === undefined) throw error;
}

/** Returns whether a read fails because its name is retired. */
export async function isRetired(read: Promise<unknown>): Promise<boolean> {
  return (await read.then(() => false, ignoreRetired)) ?? true;
}
