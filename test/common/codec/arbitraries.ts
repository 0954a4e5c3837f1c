import * as fc from 'fast-check';
import type { PeerMessage } from '../../../src/common/ports.ts';
import type { Ballot } from '../../../src/protocol/ballot.ts';
import type { Credentials, Heartbeat } from '../../../src/protocol/membership.ts';
import type {
  DecidedReply,
  FastAccept,
  FastAccepted,
  Rejected,
  Reply,
  Request,
  Write,
} from '../../../src/protocol/messages.ts';
import type { Accepted, Proposal } from '../../../src/protocol/register.ts';

const member = fc.stringMatching(/^[A-Za-z0-9_-]{1,32}$/);
const token = fc.stringMatching(/^[\x20-\x7e]{1,64}$/);
const name = fc.oneof(
  fc.constantFrom('orders.17', 'a', `${'x'.repeat(254)}y`),
  fc.stringMatching(/^[A-Za-z0-9=/-]{1,40}$/),
);
const whole = (min: number) =>
  fc.oneof(
    fc.integer({ min, max: 200 }),
    fc.integer({ min, max: 999_999_999_999_999 }),
    fc.constant(999_999_999_999_999),
  );
const value = fc.oneof(
  fc.uint8Array({ maxLength: 80 }),
  fc.constant(new Uint8Array(900).fill(7)),
  fc.constant(new Uint8Array(127).fill(8)),
);

const freshBallot: fc.Arbitrary<Ballot> = fc.record({ round: whole(0), member: member, incarnation: whole(1) });
/** As in a real message, most of them are one of a few. */
const ballot: fc.Arbitrary<Ballot> = fc.oneof(
  { weight: 2, arbitrary: fc.nat(11).map((round) => ({ round, member: 'n1', incarnation: 1 })) },
  freshBallot,
);
const proposal: fc.Arbitrary<Proposal> = fc.record({ opId: token, value });
const accepted: fc.Arbitrary<Accepted> = fc.record({ ballot, proposal });
const maybeAccepted = fc.option(accepted);
const credentials: fc.Arbitrary<Credentials> = fc.record({
  cluster: token,
  member,
  storeId: token,
  epoch: fc.integer({ min: -1, max: 1_000_000 }),
  incarnation: whole(1),
  session: token,
  commits: whole(0),
});
const heartbeat: fc.Arbitrary<Heartbeat> = fc.record({
  credentials,
  members: fc.array(member, { maxLength: 9 }),
  enrolled: fc.boolean(),
  remembers: fc.array(fc.record({ member, storeId: token, enrolled: fc.boolean() }), { maxLength: 9 }),
});

const request: fc.Arbitrary<Request> = fc.oneof(
  fc.record({ type: fc.constant('prepare' as const), name, ballot }),
  fc.record({ type: fc.constant('accept' as const), name, ballot, proposal }),
  fc.record({ type: fc.constant('query' as const), name }),
  fc.record({ type: fc.constant('decide' as const), name, decision: accepted }),
);
const rejected: fc.Arbitrary<Rejected> = fc.record({
  type: fc.constant('rejected' as const),
  name,
  ballot,
  promised: ballot,
});
const decided: fc.Arbitrary<DecidedReply> = fc.record({
  type: fc.constant('decided' as const),
  name,
  decision: accepted,
});
const reply: fc.Arbitrary<Reply> = fc.oneof(
  fc.record({ type: fc.constant('promised' as const), name, ballot, accepted: maybeAccepted }),
  fc.record({ type: fc.constant('accepted' as const), name, ballot }),
  rejected,
  decided,
  fc.record({ type: fc.constant('held' as const), name, accepted: maybeAccepted }),
);

const write: fc.Arbitrary<Write> = fc.record({ name, proposal });
const fastAccept: fc.Arbitrary<FastAccept> = fc.record({
  ballot: fc.record({ round: fc.constant(0), member: member, incarnation: whole(1) }),
  number: whole(1),
  writes: fc.array(write),
  chosen: fc.array(whole(1)),
});
const fastAccepted: fc.Arbitrary<FastAccepted> = fc.record({
  number: whole(1),
  refusals: fc.array(fc.oneof(rejected, decided)),
});

/** One that cannot be cut. */
export const anyBatchMessage: fc.Arbitrary<PeerMessage> = fc.oneof(
  fc.record({
    type: fc.constant('fast-accept' as const),
    sender: credentials,
    fastAccept,
    awaited: fc.array(member, { maxLength: 9 }),
  }),
  fc.record({
    type: fc.constant('fast-accept' as const),
    sender: credentials,
    fastAccept,
    awaited: fc.constant([]),
    forwarders: fc.array(member, { maxLength: 9 }),
  }),
  fc.record({ type: fc.constant('fast-accepted' as const), sender: credentials, fastAccepted }),
  fc.record({ type: fc.constant('vote' as const), sender: credentials, ballot, fastAccepted }),
);

/** Any message that a member may send. */
export const anyPeerMessage: fc.Arbitrary<PeerMessage> = fc.oneof(
  {
    weight: 4,
    arbitrary: fc.record({ type: fc.constant('requests' as const), sender: credentials, requests: fc.array(request) }),
  },
  {
    weight: 4,
    arbitrary: fc.record({ type: fc.constant('replies' as const), sender: credentials, replies: fc.array(reply) }),
  },
  { weight: 8, arbitrary: anyBatchMessage },
  fc.record({ type: fc.constant('probe' as const), sender: credentials }),
  fc.record({ type: fc.constant('pass' as const), sender: credentials, writes: fc.array(write) }),
  fc.record({
    type: fc.constant('region' as const),
    sender: credentials,
    report: fc.record({ region: fc.option(token), isLeader: fc.boolean(), isFastPath: fc.boolean() }),
  }),
  fc.record({
    type: fc.constant('pulled' as const),
    sender: credentials,
    next: fc.record({ commit: whole(0), skip: whole(0) }),
    registers: fc.array(fc.record({ name, accepted: maybeAccepted, decided: fc.boolean() })),
  }),
  fc.record({ type: fc.constant('charge' as const), sender: credentials, hasWriter: fc.boolean() }),
  fc.record({ type: fc.constant('heartbeat' as const), sender: credentials, heartbeat }),
  fc.record({ type: fc.constant('welcome' as const), sender: credentials, heartbeat }),
  fc.record({
    type: fc.constant('refusal' as const),
    sender: credentials,
    refusal: fc.constantFrom(
      'not-a-member',
      'other-cluster',
      'other-members',
      'other-stores',
      'lost-disk',
      'old-copy',
      'second-process',
    ),
  }),
  fc.record({
    type: fc.constant('presence' as const),
    sender: credentials,
    heartbeat,
    stage: fc.constantFrom('joining' as const, 'serving' as const, 'left' as const),
  }),
);
