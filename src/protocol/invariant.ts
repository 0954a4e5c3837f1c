/**
 * A broken invariant of the protocol: a bug in stele, or a store that changed underneath it. Never the
 * caller's fault.
 */
export class InvariantError extends Error {
  readonly code = 'STELE_INVARIANT';
  override readonly name = 'InvariantError';
}

/**
 * Reports a broken invariant. The checks stay on in production: a member that contradicts itself must not vote.
 * @throws InvariantError always.
 */
export function broken(what: string): never {
  throw new InvariantError(`${what}. This is a bug: the member stops rather than answer on it; please report it.`);
}

/** Ends an exhaustive switch over a tag. The compiler rejects the call when a case is missing. */
export function unreachable(value: never): never {
  throw new InvariantError(`A tag that no case handles: ${JSON.stringify(value)}`);
}
