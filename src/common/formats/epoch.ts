import * as z from 'zod/mini';
import type { Choice } from '../../protocol/epochs.ts';
import { problemWithMemberId } from '../contract/names.ts';

const TOKEN = z.string().check(z.regex(/^[\x20-\x7e]{1,128}$/));
const MEMBER = z.string().check(z.refine((member) => problemWithMemberId(member) === undefined));
const REPLICA = z.object({ member: MEMBER, storeId: TOKEN });

/** The value of the register of an epoch. Old registers have these field names, so they cannot change. */
const CHOICE = z.object({
  number: z.int().check(z.positive()),
  seats: z.array(REPLICA).check(z.minLength(1)),
  seals: z.array(TOKEN),
  estate: z.array(z.string()),
  journals: z.array(z.extend(REPLICA, { commit: z.int().check(z.nonnegative()) })),
});

/** A request to choose the members of the next epoch. See `MembershipChange`. */
export const CHANGE = z.object({
  /** The epoch to end, so that a late request changes nothing. */
  epoch: z.int().check(z.nonnegative()),
  remove: z._default(z.array(MEMBER), []),
  add: z._default(z.array(REPLICA), []),
  home: z.optional(MEMBER),
});
export type ChangeRequest = z.infer<typeof CHANGE>;

/** The answer: the reason for a refusal, or null once the change is in progress. */
export const CHANGE_ANSWER = z.object({ problem: z.nullable(z.string()) });

export function encodeChoice({ number, replicas, seals, transferredState, journals }: Choice): Uint8Array {
  const value: z.infer<typeof CHOICE> = {
    number,
    seats: [...replicas],
    seals: [...seals],
    estate: [...transferredState],
    journals: [...journals],
  };
  return new TextEncoder().encode(JSON.stringify(value));
}

/** Decodes the value of the register of an epoch, which only members write. */
export function decodeChoice(value: Uint8Array): Choice {
  const { seats, estate, ...choice } = CHOICE.parse(JSON.parse(new TextDecoder().decode(value)));
  return { ...choice, replicas: seats, transferredState: estate };
}
