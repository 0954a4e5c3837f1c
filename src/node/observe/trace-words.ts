import { decodeChoice } from '../../common/formats/epoch.ts';
import type { BallotText, RecordedMessage, RecordedRegister } from '../../common/formats/recording.ts';
import type { PeerMessage } from '../../common/ports.ts';
import { type Ballot, FIRST_ROUND, formatBallot, NO_BALLOT, sameBallot } from '../../protocol/ballot.ts';
import type { FastAccept, FastAccepted, Reply, Request, Write } from '../../protocol/messages.ts';
import { type Accepted, type Change, choosesMembers, isFloorRegister, type Proposal } from '../../protocol/register.ts';

/** The most characters of a value that a recording keeps. */
const VALUE_CHARACTERS_MAX = 64;
const UNPRINTABLE = /[\p{Cc}\p{Cs}\ufffd]/u;

/** Returns whether a recording includes a register. */
export type Wants = (register: string) => boolean;

/** Formats a ballot in its short form. The fields have its incarnation. */
export function ballotText({ round, member }: Ballot): BallotText {
  return round < FIRST_ROUND ? '0' : `${round}/${member}`;
}

/**
 * Formats the value of a register as text, or its length if it is not text. A choice of members is shown as their
 * names.
 */
export function valueText({ value }: Pick<Proposal, 'value'>, register = ''): string {
  if (choosesMembers(register)) {
    const members = decodeChoice(value).replicas.map(({ member }) => member);
    return `${members.slice(0, -1).join(', ')} and ${members.at(-1)}`;
  }
  const start = new TextDecoder().decode(value.subarray(0, 4 * VALUE_CHARACTERS_MAX));
  if (UNPRINTABLE.test(start.slice(0, VALUE_CHARACTERS_MAX))) return `${value.length} bytes`;
  return start.length > VALUE_CHARACTERS_MAX ? `${start.slice(0, VALUE_CHARACTERS_MAX - 1)}…` : start;
}

function recordedRequest(request: Request): RecordedMessage {
  const { type, name } = request;
  switch (type) {
    case 'prepare':
      return message(type, name, request.ballot, undefined, { ballot: formatBallot(request.ballot) });
    case 'accept':
      return message(type, name, request.ballot, request.proposal, fieldsOf(request));
    case 'decide':
      return message(type, name, request.decision.ballot, request.decision.proposal, fieldsOf(request.decision));
    case 'query':
      return { type, register: name, fields: {} };
  }
}

function recordedReply(reply: Reply): RecordedMessage {
  const { type, name } = reply;
  switch (type) {
    case 'promised': {
      const { ballot, accepted } = reply;
      return message(type, name, ballot, accepted?.proposal, {
        promised: formatBallot(ballot),
        ...heldFields(accepted),
      });
    }
    case 'accepted':
      return message(type, name, reply.ballot, undefined, { ballot: formatBallot(reply.ballot) });
    case 'rejected': {
      const { ballot, promised } = reply;
      return message(type, name, ballot, undefined, { ballot: formatBallot(ballot), promised: formatBallot(promised) });
    }
    case 'decided':
      return message(type, name, reply.decision.ballot, reply.decision.proposal, fieldsOf(reply.decision));
    case 'retired':
      return { type, register: name, fields: {} };
    case 'held':
      return message(type, name, reply.accepted?.ballot, reply.accepted?.proposal, heldFields(reply.accepted));
  }
}

/** Describes what a commit changed. */
export function recordedRegisters(changes: readonly Change[], wants: Wants): RecordedRegister[] {
  return changes
    .filter(({ name }) => !isFloorRegister(name) && wants(name))
    .map(({ name, after: { promised, accepted, decided } }) => ({
      register: name,
      promised: sameBallot(promised, NO_BALLOT) ? null : ballotText(promised),
      accepted: accepted && { ballot: ballotText(accepted.ballot), value: valueText(accepted.proposal, name) },
      decided,
    }));
}

export function message(
  type: string,
  register: string,
  ballot: Ballot | undefined,
  proposal: Proposal | undefined,
  fields: RecordedMessage['fields'],
): RecordedMessage {
  return {
    type,
    register,
    ...(ballot && { ballot: ballotText(ballot) }),
    ...(proposal && { value: valueText(proposal, register) }),
    fields,
  };
}

function fieldsOf({ ballot, proposal }: Accepted): RecordedMessage['fields'] {
  return { ballot: formatBallot(ballot), operation: proposal.opId };
}

function heldFields(accepted: Accepted | null): RecordedMessage['fields'] {
  if (accepted === null) return { accepted: null };
  return { accepted: formatBallot(accepted.ballot), operation: accepted.proposal.opId };
}

/** The number of fast accepts that it remembers. */
const FAST_ACCEPTS_MAX = 256;

/**
 * Describes messages between members for a recording, once for each sampled register in them. The answer to a
 * fast accept names only the registers that it refuses, so this remembers recent fast accepts with sampled registers.
 */
export class Describer {
  readonly #wants: Wants;
  readonly #fastAccepts = new Map<number, Pick<FastAccept, 'ballot' | 'writes'>>();

  constructor(wants: Wants) {
    this.#wants = wants;
  }

  describe(about: PeerMessage): RecordedMessage[] {
    switch (about.type) {
      case 'requests':
        return about.requests.filter(({ name }) => this.#wants(name)).map(recordedRequest);
      case 'replies':
        return about.replies.filter(({ name }) => this.#wants(name)).map(recordedReply);
      case 'fast-accept':
        return this.#describeFastAccept(about.fastAccept);
      case 'fast-accepted':
      case 'vote':
        return this.#describeFastAccepted(about.fastAccepted);
      default:
        return [];
    }
  }

  /** Describes a fast accept. It asks to accept its writes, and reports earlier ones that were chosen. */
  #describeFastAccept({ ballot, number, writes, chosen }: FastAccept): RecordedMessage[] {
    const news = chosen.flatMap((earlier) => {
      const fields = { ballot: formatBallot(ballot), opening: earlier };
      const told = this.#fastAccepts.get(earlier)?.writes ?? [];
      return told.map(({ name, proposal }) => message('decide', name, ballot, proposal, fields));
    });
    const wanted = writes.filter(({ name }) => this.#wants(name));
    if (wanted.length === 0) return news;
    this.#remember(number, { ballot, writes: wanted });
    const fields = { ballot: formatBallot(ballot), opening: number, 'registers in it': writes.length };
    const asked = ({ name, proposal }: Write) =>
      message('open', name, ballot, proposal, { ...fields, operation: proposal.opId });
    return [...wanted.map(asked), ...news];
  }

  #describeFastAccepted({ number, refusals }: FastAccepted): RecordedMessage[] {
    const fastAccept = this.#fastAccepts.get(number);
    if (fastAccept === undefined) return [];
    const { ballot, writes } = fastAccept;
    const fields = { ballot: formatBallot(ballot), opening: number };
    return writes.map(({ name, proposal }) => {
      const refusal = refusals.find((one) => one.name === name);
      return refusal === undefined ? message('opened', name, ballot, proposal, fields) : recordedReply(refusal);
    });
  }

  #remember(number: number, fastAccept: Pick<FastAccept, 'ballot' | 'writes'>): void {
    // Deleting it first makes it the latest.
    this.#fastAccepts.delete(number);
    this.#fastAccepts.set(number, fastAccept);
    const [oldest] = this.#fastAccepts.keys();
    if (this.#fastAccepts.size > FAST_ACCEPTS_MAX && oldest !== undefined) this.#fastAccepts.delete(oldest);
  }
}
