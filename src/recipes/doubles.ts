import type { RegisterClient, Registers } from '../index.ts';

/* The recipes take `Registers`, so a test double may lack the other methods of a client. */

/** Returns the registers with all methods of a client; undefined for a double. */
export function clientOf(registers: Registers): RegisterClient | undefined {
  return 'encodeExactly' in registers ? (registers as RegisterClient) : undefined;
}

/**
 * Takes a value as it is now, in a form to pass to `write`.
 * @throws BadInputError if `write` would refuse it.
 */
export async function snapshotOf(registers: Registers, name: string, value: unknown): Promise<unknown> {
  return (await clientOf(registers)?.encodeExactly(name, value, { mayConvert: true })) ?? value;
}

/** Returns the registers without a schema, for the notes of a recipe. */
export function untyped(registers: Registers): Registers {
  return clientOf(registers)?.untyped() ?? registers;
}

/** Returns whether a unit test has taken the majority of its registers away for so long that it must expect an error. */
export function isOutageLasting(registers: Registers): boolean {
  try {
    return Object(registers)[Symbol.for('stele.isOutageLasting')] === true;
  } catch {
    // A proxy of the registers may expect only names.
    return false;
  }
}

/** Makes the disposal of a client wait for a promise that never rejects. */
export function delayDisposal(registers: Registers, ended: Promise<void>): void {
  try {
    Object(registers)[Symbol.for('stele.delayDisposal')]?.(ended);
  } catch {
    // A proxy of the registers may expect only names.
  }
}
