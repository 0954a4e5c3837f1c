import type { NatsConnection } from 'nats';
import { EXPECTED_SEQUENCE_HEADER, MESSAGE_ID_HEADER, readyHeaders } from '../../common/contract/headers.ts';
import { formatSequenceHeader, SEQUENCE_HEADER, type SequenceHeader } from '../../common/contract/sequence-header.ts';
import { subjectsOf } from '../../common/contract/subjects.ts';
import type { MemberEvent } from '../../common/events.ts';
import { natsFaultOf } from '../../common/nats-libraries/nats-errors.ts';
import { send } from '../../common/nats-libraries/sending.ts';
import { decisionLines } from './service/reply.ts';
import { traceOf } from './service/trace-context.ts';

export interface DecisionPublisherOptions {
  readonly connection: NatsConnection;
  readonly prefix?: string;
  /** Receives an error with a sentence as its message when a decision could not be published. */
  readonly onFailure?: (error: Error) => void;
  /** The counts of the decisions that were published, and of those that were not. */
  readonly counts?: { published: number; unpublished: number };
  /** Returns whether there is a stream of decisions, which then acknowledges each one to all members. */
  readonly hasStream?: () => boolean;
  /** Returns whether the next decision asks for an acknowledgement although no stream is known. */
  readonly probes?: () => boolean;
}

/** Publishes the event if it is a decision. Returns whether something was sent. */
export type DecisionPublisher = (event: MemberEvent, sequenceHeader?: SequenceHeader) => boolean;

/**
 * Creates a listener that publishes decisions on `register.decided.<name>`. Core NATS delivers each at most
 * once. A decision that two members reach is published twice, with the same `Nats-Msg-Id`.
 * @throws BadInputError for an invalid prefix.
 */
export function createDecisionPublisher(options: DecisionPublisherOptions): DecisionPublisher {
  const { connection, prefix, onFailure = () => undefined, hasStream = () => false, probes = () => false } = options;
  const { counts = { published: 0, unpublished: 0 } } = options;
  const subjects = subjectsOf(prefix);
  return (event, sequenceHeader) => {
    if (event.type !== 'decided') return false;
    const { name, decision } = event;
    const { proposal } = decision;
    const isAcknowledged = hasStream();
    const expected = isAcknowledged ? `${EXPECTED_SEQUENCE_HEADER}: 0\r\n` : '';
    const numbered =
      sequenceHeader === undefined ? '' : `${SEQUENCE_HEADER}: ${formatSequenceHeader(sequenceHeader)}\r\n`;
    // Names and operation ids were checked at the edge, so neither can contain a line break.
    const headers = readyHeaders(
      `${decisionLines(decision)}${MESSAGE_ID_HEADER}: ${subjects.messageIdOf(name)}\r\n${traceOf(proposal)}${expected}${numbered}`,
    );
    const sent = isAcknowledged || probes() ? { headers, reply: subjects.storedOf(name) } : { headers };
    const failure = send(connection, subjects.decidedOf(name), proposal.value, sent);
    counts[failure === undefined ? 'published' : 'unpublished'] += 1;
    if (failure !== undefined) onFailure(unpublished(name, failure));
    return failure === undefined;
  };
}

function unpublished(name: string, cause: Error): Error {
  const why =
    natsFaultOf(cause) === 'payload-too-large' ? 'it is larger than NATS carries (max_payload)' : cause.message;
  return new Error(
    `The decision on register ${name} was not published: ${why}. The register keeps it, and watchers can read it.`,
    { cause },
  );
}
