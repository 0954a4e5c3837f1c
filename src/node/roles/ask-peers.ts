import type { PeerMessage, Transport } from '../../common/ports.ts';
import type { MemberId } from '../../protocol/ballot.ts';
import type { Hearing } from './context.ts';

/*
 * Asks the other members, and passes on only the answers that may count: those of the right type, from a process that
 * this member has admitted. The transport checks neither, and an answer of another process would be a wrong vote.
 * `test/node/roles/ask-peers.test.ts` lists the few files that ask the transport themselves.
 */

/** The type of the answer to each type of question. */
const ANSWER_TYPES = {
  requests: 'replies',
  'fast-accept': 'fast-accepted',
  raise: 'floor',
  seal: 'sealed',
  probe: 'charge',
  charge: 'charge',
  region: 'region',
  pass: 'replies',
} as const;

type Question = Extract<PeerMessage, { readonly type: keyof typeof ANSWER_TYPES }>;
type AnswerTo<Asked extends Question> = Extract<PeerMessage, { readonly type: (typeof ANSWER_TYPES)[Asked['type']] }>;
type Trust = Pick<Hearing, 'trusts'>;

/**
 * Asks all other members. Each may answer any number of times.
 * @returns a function that stops listening for answers.
 */
export function askPeers<Asked extends Question>(
  transport: Transport,
  peers: Trust,
  question: Asked,
  onAnswer: (answer: AnswerTo<Asked>) => void,
): () => void {
  // A request may be listened to for long. Keep only its type, so that its values can be freed.
  const { type } = question;
  return transport.ask(question, (answer) => {
    if (counts<Asked>(answer, type, peers)) onAnswer(answer);
  });
}

/**
 * Asks one member, and ignores the answers of others.
 * @param onNobody see `Transport.askOne`.
 * @returns a function that stops listening for answers.
 */
export function askPeer<Asked extends Question>(
  transport: Transport,
  peers: Trust,
  member: MemberId,
  question: Asked,
  onAnswer: (answer: AnswerTo<Asked>) => void,
  onNobody: () => void,
): () => void {
  const { type } = question;
  const onAny = (answer: PeerMessage) => {
    if (answer.sender.member === member && counts<Asked>(answer, type, peers)) onAnswer(answer);
  };
  return transport.askOne(member, question, onAny, onNobody);
}

function counts<Asked extends Question>(
  answer: PeerMessage,
  asked: Question['type'],
  peers: Trust,
): answer is AnswerTo<Asked> {
  return answer.type === ANSWER_TYPES[asked] && peers.trusts(answer.sender);
}
