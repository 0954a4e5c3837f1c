/**
 * Replaces a method of one request or response. V8 allocates a function that is assigned to a property, as in
 * `reply.send = () => …`, in its old generation. There it would keep its whole request alive until a major collection.
 */
export function override<Owner, Name extends keyof Owner>(owner: Owner, name: Name, method: Owner[Name]): void {
  owner[name] = method;
}
