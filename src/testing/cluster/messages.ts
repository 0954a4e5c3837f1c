import * as errors from '../../common/contract/errors.ts';
import { asError } from '../../common/thrown.ts';

/** An order of a test to the process of its cluster. */
export type Order =
  | { readonly type: 'start' | 'loseMajority' | 'restoreMajority' }
  | { readonly type: 'shiftTime'; readonly byMs: number };

/** The reply to the order with the same id. */
export type Reply = { readonly id: number } & ({ readonly url: string } | { readonly error: ToldError });

/** The message and the fields of an error. */
interface ToldError {
  readonly message: string;
  readonly code?: unknown;
}

export function toldError(thrown: unknown): ToldError {
  const error = asError(thrown);
  return { ...error, message: error.message };
}

/** Builds the error again, with its class if it is one of stele's. */
export function errorFrom(told: ToldError): Error {
  const kind = Object.values(errors).find(({ code }) => code !== undefined && code === told.code) ?? Error;
  return Object.assign(Reflect.construct(Error, [told.message], kind), told);
}
