const ids = new Map<string, string>();

/** Returns the operation id of a write. It stays the same while the page is open, so writing again is a retry. */
export function opIdOf(register: string, value: string): string {
  const key = JSON.stringify([register, value]);
  const id = ids.get(key) ?? `page-${crypto.getRandomValues(new BigUint64Array(1))[0]?.toString(36)}`;
  ids.set(key, id);
  return id;
}
