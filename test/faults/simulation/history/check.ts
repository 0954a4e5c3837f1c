import { GUARANTEES } from './guarantees.ts';
import {
  type Call,
  formatCall,
  type History,
  type Listing,
  type Publication,
  type RetireCall,
  type Violation,
} from './history.ts';
import { checkLinearizable } from './linearizable.ts';
import { checkRetirement, mayBeRetired } from './retirement.ts';

interface Register {
  readonly calls: Call[];
  readonly publications: Publication[];
}

/** Every property of a history that does not hold; none where it is as promised. */
export function checkHistory({ calls, publications, listings = [], retirements = [] }: History): Violation[] {
  const registers = new Map<string, Register>();
  const of = (name: string): Register => {
    const register = registers.get(name) ?? { calls: [], publications: [] };
    registers.set(name, register);
    return register;
  };
  for (const call of calls) of(call.register).calls.push(call);
  for (const publication of publications) of(publication.register).publications.push(publication);
  const violations = Array.from(registers, ([name, register]) => [
    ...GUARANTEES.flatMap((check) => check(name, register.calls, register.publications)),
    ...checkLinearizable(name, register.calls),
    ...checkRetirement(name, register.calls, retirements),
  ]).flat();
  return [...violations, ...listings.flatMap((listing) => checkListing(listing, calls, retirements))];
}

/** A list has every register that somebody was told to be decided before the list was asked for, unless it is retired. */
function checkListing(listing: Listing, calls: readonly Call[], retirements: readonly RetireCall[]): Violation[] {
  const { client, invokedAt, registers } = listing;
  const missed = calls.find(
    ({ register, seen, returnedAt }) =>
      seen !== undefined &&
      returnedAt !== undefined &&
      returnedAt < invokedAt &&
      !registers.has(register) &&
      !mayBeRetired(retirements, register, listing.returnedAt),
  );
  if (missed === undefined) return [];
  const detail = `${client} listed at ${invokedAt}; ${formatCall(missed)}`;
  return [{ property: 'a list misses nothing that was decided before', register: missed.register, detail }];
}
