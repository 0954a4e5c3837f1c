import { type Ballot, type MemberId, NO_BALLOT } from '../../protocol/ballot.ts';
import { isFloor } from '../../protocol/floor.ts';
import {
  type Credentials,
  type Heartbeat,
  type KnownStore,
  MEMBERS_MAX,
  type Refusal,
} from '../../protocol/membership.ts';
import type { FastAccept, FastAccepted, Reply, Request, Write } from '../../protocol/messages.ts';
import type { Accepted, Proposal } from '../../protocol/register.ts';
import { Malformed } from './malformed.ts';
import { type BinaryCodec, flag, list, maybe, oneOf, struct, tagged, whole } from './schema.ts';

const TOKEN = /^[\x20-\x7e]{1,128}$/;

/** A text that names a cluster, a store or a session. */
export function token(what: string): BinaryCodec<string> {
  return {
    put: (out, value) => out.text(value),
    read: (from) => {
      const text = from.text(what);
      if (!TOKEN.test(text)) throw new Malformed(`${what} is not 1 to 128 printable ASCII characters`);
      return text;
    },
  };
}

export const name: BinaryCodec<string> = { put: (out, value) => out.text(value), read: (from) => from.name() };
export const member: BinaryCodec<MemberId> = { put: (out, value) => out.text(value), read: (from) => from.member() };
export const ballot: BinaryCodec<Ballot> = { put: (out, value) => out.ballot(value), read: (from) => from.ballot() };

const maybeBallot = maybe(ballot, 'whether there is a floor');
/** A floor, or `NO_BALLOT` for none. */
export const floor: BinaryCodec<Ballot> = {
  put: (out, value) => maybeBallot.put(out, isFloor(value) ? value : null),
  read: (from) => maybeBallot.read(from) ?? NO_BALLOT,
};

export const proposal: BinaryCodec<Proposal> = {
  put: (out, { opId, value }) => {
    out.text(opId);
    out.value(value);
  },
  read: (from) => ({ opId: from.opId(), value: from.value() }),
};

const accepted = struct<Accepted>({ ballot, proposal });
const maybeAccepted = maybe(accepted, 'whether something was accepted');

export const request = tagged<Request>('a request', {
  prepare: [1, { name, ballot }],
  accept: [2, { name, ballot, proposal }],
  query: [3, { name }],
  decide: [4, { name, decision: accepted }],
});

export const reply = tagged<Reply>('a reply', {
  promised: [1, { name, ballot, accepted: maybeAccepted }],
  accepted: [2, { name, ballot }],
  rejected: [3, { name, ballot, promised: ballot }],
  decided: [4, { name, decision: accepted }],
  held: [5, { name, accepted: maybeAccepted }],
  // Only in a cluster that has retired names.
  retired: [6, { name }],
});

const refusalOfFastAccept = tagged<FastAccepted['refusals'][number]>('a refusal of a fast accept', {
  rejected: [3, { name, ballot, promised: ballot }],
  decided: [4, { name, decision: accepted }],
  retired: [6, { name }],
});

export const fastAccept = struct<FastAccept>({
  ballot,
  number: whole(1, 'the number of a fast accept'),
  writes: list(struct<Write>({ name, proposal }), 'writes'),
  chosen: list(whole(1, 'the number of a fast accept'), 'fast accepts'),
});

export const fastAccepted = struct<FastAccepted>({
  number: whole(1, 'the number of a fast accept'),
  refusals: list(refusalOfFastAccept, 'refusals'),
});

/** The epoch in which a store votes. That of a learner is -1. */
const epoch: BinaryCodec<number> = { put: (out, value) => out.number(value + 1), read: (from) => from.number() - 1 };

const isEnrolled = flag('whether a store is enrolled');

export const credentials = struct<Credentials>({
  cluster: token("the sender's cluster"),
  member,
  storeId: token("the sender's store id"),
  epoch,
  incarnation: whole(1, "the sender's incarnation"),
  session: token("the sender's session"),
  commits: whole(0, 'the count of commits'),
});

export const heartbeat = struct<Heartbeat>({
  credentials,
  members: list(member, 'members of a heartbeat', MEMBERS_MAX),
  enrolled: isEnrolled,
  remembers: list(
    struct<KnownStore>({ member, storeId: token('the id of a store'), enrolled: isEnrolled }),
    'stores of a heartbeat',
    MEMBERS_MAX,
  ),
});

export const refusal = oneOf<Refusal>(
  'the reason of a refusal',
  'not-a-member',
  'other-cluster',
  'other-members',
  'other-stores',
  'lost-disk',
  'old-copy',
  'second-process',
);
