import { readdirSync, readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import type { PeerMessage } from '../../../src/common/ports.ts';
import { askPeer, askPeers } from '../../../src/node/roles/ask-peers.ts';
import { NO_BALLOT } from '../../../src/protocol/ballot.ts';
import type { Credentials } from '../../../src/protocol/membership.ts';
import { contextOf } from '../../support/member/context.ts';
import { processOf, sessionOf } from '../../support/member/process.ts';
import { fastAcceptOf } from './messenger-world.ts';

const sender = processOf('n1');
const peers = { trusts: ({ session }: Credentials) => session !== sessionOf('of-a-stranger') };

const REPORT = { region: null, isLeader: false, isFastPath: false };
const QUESTIONS = [
  [{ type: 'requests', sender, requests: [] }, 'replies'],
  [{ type: 'fast-accept', sender, fastAccept: fastAcceptOf('r'), awaited: [] }, 'fast-accepted'],
  [{ type: 'raise', sender, ballot: NO_BALLOT }, 'floor'],
  [{ type: 'seal', sender, epoch: 1 }, 'sealed'],
  [{ type: 'probe', sender }, 'charge'],
  [{ type: 'charge', sender, hasWriter: false }, 'charge'],
  [{ type: 'region', sender, report: REPORT }, 'region'],
  [{ type: 'pass', sender, writes: [] }, 'replies'],
] as const;

/** Returns answers of all types from n2 and n3, and from a process that only has the id of n2. */
function allAnswers(): PeerMessage[] {
  const senders = [processOf('n2', { session: 'of-a-stranger' }), processOf('n2'), processOf('n3')];
  return senders.flatMap((from): PeerMessage[] => [
    { type: 'replies', sender: from, replies: [] },
    { type: 'fast-accepted', sender: from, fastAccepted: { number: 1, refusals: [] } },
    { type: 'floor', sender: from, report: { floor: NO_BALLOT, commit: 0 } },
    { type: 'sealed', sender: from, follows: [] },
    { type: 'charge', sender: from, hasWriter: true },
    { type: 'region', sender: from, report: REPORT },
    { type: 'refusal', sender: from, refusal: 'old-copy' },
  ]);
}

test.each(QUESTIONS)('only admitted processes answer a question to all, with one type (%#)', (question, type) => {
  const { context, asked } = contextOf();
  const heard: PeerMessage[] = [];
  const stop = askPeers(context.transport, peers, question, (answer) => heard.push(answer));
  for (const answer of allAnswers()) asked[0]?.answer(answer);
  expect(heard).toMatchObject(['n2', 'n3'].map((member) => ({ type, sender: processOf(member) })));
  stop();
  expect(asked).toMatchObject([{ to: undefined, message: question, isStopped: true }]);
});

test.each(QUESTIONS)('only the admitted process of a member answers a question to it (%#)', (question, type) => {
  const { context, asked } = contextOf();
  const heard: unknown[] = [];
  const hear = (answer: unknown = 'nobody') => heard.push(answer);
  const stop = askPeer(context.transport, peers, 'n2', question, hear, hear);
  for (const answer of allAnswers()) asked[0]?.answer(answer);
  asked[0]?.nobody();
  expect(heard).toMatchObject([{ type, sender: processOf('n2') }, 'nobody']);
  stop();
  expect(asked).toMatchObject([{ to: 'n2', message: question, isStopped: true }]);
});

/** The files that get unchecked answers from the transport, each with its reason. All others use `ask-peers.ts`. */
const UNCHECKED = {
  'node/roles/ask-peers.ts': 'It checks the answers for everybody else.',
  'node/follow/source.ts':
    'Learners pull journals without being admitted, so each source names the sender that it wants.',
  'node/cluster/peers.ts': 'Hellos are how a process gets admitted. `Admission` judges their answers.',
  'node/cluster/presence.ts': 'Announcements are there to find processes that are not admitted. No answer is a vote.',
};

/** A use of one of the transport's methods that bring answers, also by destructuring. */
const ASKS_TRANSPORT =
  /transport\??\s*\.(ask|askOne|announce)\b|\b(ask|askOne|announce)\b[^{}]*\} = [\w.#]*transport\b/i;

test('no other file gets answers from the transport', () => {
  const source = new URL('../../../src/', import.meta.url);
  const asking = readdirSync(source, { recursive: true, encoding: 'utf8' }).filter(
    (path) => path.endsWith('.ts') && ASKS_TRANSPORT.test(readFileSync(new URL(path, source), 'utf8')),
  );
  expect(asking.sort()).toEqual(Object.keys(UNCHECKED).sort());
});
