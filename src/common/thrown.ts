/** Returns whether a value is an error, also of another realm: under Jest, those of Node fail `instanceof Error`. */
export function isError(value: unknown): value is Error {
  return value instanceof Error || Object.prototype.toString.call(value) === '[object Error]';
}

/** Returns a thrown value as an error. It never throws: foreign code may throw values that have no text. */
export function asError(error: unknown): Error {
  try {
    if (isError(error) && typeof error.message === 'string') return error;
    return new Error(String(Object(error).message ?? error), { cause: error });
  } catch {
    return new Error('an error without a text', { cause: error });
  }
}
