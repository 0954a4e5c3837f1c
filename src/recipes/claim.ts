import type { Registers } from '../index.ts';
import { assertId } from './arguments.ts';
import { foreignValue } from './foreign-value.ts';

/** The owner of a name. */
export interface Claim {
  readonly owner: string;
  /** Whether this call has the same owner. */
  readonly isOurs: boolean;
}

/**
 * Claims a name for an owner. The first owner keeps it permanently, and can repeat the call after a crash or an error.
 *
 * Claims cannot be released and do not expire. Names are compared byte by byte, so normalize them first. Two processes
 * that use the same owner both own the name.
 * @throws BadInputError if the owner is empty, or a text such as `undefined`.
 * @throws ValueError if the name is taken by a value that is no owner, such as text that is not JSON.
 * @throws the errors of `Registers.write`. After an UnknownOutcomeError, claim it again.
 * @example
 * const { isOurs, owner } = await claim(registers, 'users.ada', 'account-17');
 */
export async function claim(registers: Registers, name: string, owner: string): Promise<Claim> {
  assertId('The owner', owner);
  const { value, bytes } = await registers.write(name, owner);
  if (typeof value !== 'string' && typeof value !== 'number') throw foreignValue({ name, bytes }, 'an owner');
  return { owner: value as string, isOurs: value === owner };
}
