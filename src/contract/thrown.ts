/** Returns a thrown value as an error. It never throws: foreign code may throw values that have no text. */
export function asError(error: unknown): Error {
  try {
    if (error instanceof Error && typeof error.message === 'string') return error;
    return new Error(String(Object(error).message ?? error), { cause: error });
  } catch {
    return new Error('an error without a text', { cause: error });
  }
}
