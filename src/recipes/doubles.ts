import { type Decided, type RegisterClient, type Registers, SteleError } from '../index.ts';

/* Programs pass test doubles to the recipes. A double has only the methods that the recipes of its release called. */

/** A decided register, of which a double may know the value alone. */
export type Found = Pick<Decided, 'name' | 'value'> & Partial<Decided>;

/** Finds a register. Falls back on `read` for a double whose `find` is missing or throws an error of its own. */
export async function findIn(registers: Registers, name: string): Promise<Found | undefined> {
  try {
    return await registers.find(name);
  } catch (error) {
    if (SteleError.is(error) || typeof registers.read !== 'function') throw error;
    const value = await registers.read(name);
    return value === undefined ? undefined : { name, value };
  }
}

/** Returns the registers with all methods of this release; undefined for a double. */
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
