/*
 * A register holds bytes without their class, and a read decodes bytes that happen to be JSON. So the recipes record the
 * class in the operation id of the write, which leaves the value as it is for every other reader.
 */

/** The beginning of such an operation id. The class follows. */
const PREFIX = 'stele/recipes/';

const CLASSES = {
  Uint8Array: (bytes: Uint8Array) => bytes,
  ArrayBuffer: (bytes: Uint8Array) => new Uint8Array(bytes).buffer,
  Buffer: (bytes: Uint8Array) => (typeof Buffer === 'function' ? Buffer.from(bytes) : bytes),
};

export type BytesClass = keyof typeof CLASSES;

const known = (name = '') => (Object.hasOwn(CLASSES, name) ? (name as BytesClass) : undefined);

/** Returns the class of bytes; undefined for any other value. */
export function classOfBytes(value: unknown): BytesClass | undefined {
  return known(Object.getPrototypeOf(value ?? {})?.constructor?.name);
}

export function bytesAs(bytesClass: BytesClass, bytes: Uint8Array): unknown {
  return CLASSES[bytesClass](bytes);
}

/** Returns a new operation id that records a class. */
export function opIdWith(bytesClass: BytesClass): string {
  const random = Array.from(crypto.getRandomValues(new Uint32Array(4)), (bits) => bits.toString(16).padStart(8, '0'));
  return `${PREFIX}${bytesClass}/${random.join('')}`;
}

/** Returns the class that an operation id records, if any. */
export function classInOpId(opId = ''): BytesClass | undefined {
  return opId.startsWith(PREFIX) ? known(opId.split('/')[2]) : undefined;
}
