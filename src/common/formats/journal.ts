import { crc32 } from 'node:zlib';
import * as z from 'zod/mini';
import { formatBallot, parseBallot } from '../../protocol/ballot.ts';
import { NO_EPOCH, type Replica } from '../../protocol/epochs.ts';
import type { JournalEnd } from '../../protocol/learner.ts';
import type { Credentials } from '../../protocol/membership.ts';
import { type Accepted, isOfSystem } from '../../protocol/register.ts';
import { putAscii } from '../ascii.ts';
import { BadInputError } from '../contract/errors.ts';
import { assertFrameVersion, FRAME, FrameReader } from '../contract/frame.ts';
import { NAME_BYTES_MAX, problemWithMemberId, problemWithName, problemWithOpId } from '../contract/names.ts';

/*
 * The format for pulling the journal of a member, page by page. Members and tools use the same one. Numbers are
 * big-endian.
 *
 * The request is JSON: `{"commit":0,"retirements":true}` for the start, with `"proposals":false` for names only, or
 * `"names":[…]` for certain registers wherever they are. Members also send `"bytes"` and `"time"`. Tools ask for the
 * rules of a member with `"table"`, and for the stores of its cluster with `"replicas"`.
 *
 * A page has the byte 01, a CRC-32 of everything after it, the length of a head (2 bytes) and the head as JSON, and
 * the number of registers (2 bytes). Each register has a byte that says whether its proposal is known to be chosen,
 * the lengths of its name, ballot and operation id (1 byte each) and of its value (4 bytes), and then these four.
 */

/** A position in the journal of a member. */
export interface JournalPosition {
  /** Everything up to this commit was pulled. 0 for nothing. */
  readonly commit: number;
  /** The registers after that commit that were pulled too, because a commit may not fit into one page. */
  readonly skip: number;
  /** A checksum of the skipped names, from a store that has retired some. Erasing moves the others forward. */
  readonly skipped?: number | undefined;
}

export const JOURNAL_START: JournalPosition = Object.freeze({ commit: 0, skip: 0 });
/** A position after the end of every journal. Its page is empty, and reports the end of the journal. */
export const JOURNAL_END: JournalPosition = Object.freeze({ commit: Number.MAX_SAFE_INTEGER, skip: 0 });

/** A request for the page of a journal after a position. Anyone who may publish on its subject can send it. */
export interface Pull {
  readonly type: 'pull';
  readonly after: JournalPosition;
  /** Whether to include the proposals. Without them the page is small, and has the same registers unless `bytes` is given. */
  readonly withProposals: boolean;
  /** The registers to return instead, wherever they are in the journal: 4,096 at most. */
  readonly names?: readonly string[] | undefined;
  /** Asks for a page of about this size at most, because the link is slow. */
  readonly bytes?: number | undefined;
  /** Asks for the time of the member's clock: see `Pulled.end`. */
  readonly withTime?: boolean | undefined;
  /** Asks for the rules of retirement too, without this many groups: see `Retired.groups`. */
  readonly table?: number | undefined;
  /** Asks for the stores of the members too: see `Pulled.replicas`. */
  readonly withReplicas?: boolean | undefined;
  /**
   * Set for a request that must get no answer. Without `"retirements":true`, its sender would take a retired register for
   * one that was never written. With `"followed"`, it would enter an epoch with stale votes, since no page has that field.
   */
  readonly isTooOld?: true | undefined;
}

/** A register of a journal, with its latest state, which may be later than the page. */
export interface PulledRegister {
  readonly name: string;
  /** The last proposal that the member accepted. Null if it was not requested. */
  readonly accepted: Accepted | null;
  /** Whether the member knows that this proposal was chosen. If not, it may or may not have been. */
  readonly decided: boolean;
}

interface EndOfPage {
  readonly registers: number;
  /** The member's clock, in milliseconds since 1970, if the pull asked for it. */
  readonly timeMs?: number | undefined;
}

/** A part of a member's rules of retirement. */
export interface TablePage {
  /** The rules, in the form of an entry of the log. */
  readonly rules: string;
  /** The `table` of the next pull from the same process. Absent at the end. */
  readonly next?: number | undefined;
}

/** The stream of decisions, as a member or a backup has found it. */
export interface KnownStream {
  /** A sequence that the stream had reached. */
  readonly lastSequence: number;
  /** In a backup of the stream: the sequences without a message, unless the members have explained them. */
  readonly gaps?: number | undefined;
  /** When the stream was created, by the clock of its server. Backups of members do not say. */
  readonly created?: string | undefined;
}

/** One page of a member's journal. */
export interface Pulled {
  readonly type: 'pulled';
  /** The member, with its last commit in `commits`. */
  readonly sender: Credentials;
  /**
   * The position for the next pull. The journal ends there if its commit is the last one of the member. A page of
   * requested names has the number of answered ones in `skip`.
   */
  readonly next: JournalPosition;
  /** The state of the end of the journal, which peers need. Only the empty page after the end has it. */
  readonly end?: (JournalEnd & EndOfPage) | undefined;
  /**
   * The number of entries in the log of retirement that the member had applied when the page was complete; none if absent.
   * The page leaves out the registers that they cover, so its reader needs those entries too.
   */
  readonly retirements?: number | undefined;
  /** Absent unless the pull asked for it. If it is absent nevertheless, read the log instead. */
  readonly table?: TablePage | undefined;
  /** The members that the sender knows, each with its enrolled store or `UNKNOWN_STORE`. Only empty pages have them. */
  readonly replicas?: readonly Replica[] | undefined;
  /** Comes with `replicas`. Null if the member knows of no stream. Observers and releases up to 0.10.0 do not say. */
  readonly stream?: KnownStream | null | undefined;
  readonly registers: readonly PulledRegister[];
}

/** The most registers in one page. */
export const PULLED_REGISTERS_MAX = 4_096;
/** An upper bound for the bytes around the registers of a page. */
export const PULLED_AROUND_BYTES = 1_024;

const WHOLE = z.int().check(z.nonnegative());
const TOKEN = z.string().check(z.regex(/^[\x20-\x7e]{1,128}$/));
const POSITION = z.object({ commit: WHOLE, skip: z._default(WHOLE, 0), skipped: z.optional(WHOLE) });
const NAMES = z.array(z.string().check(z.maxLength(NAME_BYTES_MAX))).check(z.maxLength(PULLED_REGISTERS_MAX));
const PULL = z.extend(POSITION, {
  proposals: z._default(z.boolean(), true),
  names: z.optional(NAMES),
  bytes: z.optional(WHOLE),
  followed: z.optional(TOKEN),
  time: z.optional(z.boolean()),
  retirements: z.optional(z.boolean()),
  table: z.optional(WHOLE),
  replicas: z.optional(z.boolean()),
});
const HEAD = z.object({
  sender: z.object({
    cluster: TOKEN,
    member: z.string().check(z.refine((member) => problemWithMemberId(member) === undefined)),
    storeId: TOKEN,
    // Absent in a backup from before there were epochs.
    epoch: z._default(z.int().check(z.gte(NO_EPOCH)), 0),
    incarnation: z.int().check(z.positive()),
    session: TOKEN,
    commits: WHOLE,
  }),
  next: POSITION,
  end: z.optional(
    z.object({
      commit: WHOLE,
      openingsAfter: WHOLE,
      incarnation: WHOLE,
      opening: WHOLE,
      registers: WHOLE,
      timeMs: z.optional(z.number()),
    }),
  ),
  retirements: z.optional(WHOLE),
  table: z.optional(z.object({ rules: z.string(), next: z.optional(WHOLE) })),
  replicas: z.optional(z.array(z.object({ member: TOKEN, storeId: TOKEN }))),
  stream: z.optional(
    z.nullable(z.object({ lastSequence: WHOLE, gaps: z.optional(WHOLE), created: z.optional(z.string()) })),
  ),
});

/** The first byte, and the checksum of everything after it. */
const CHECKED_AT = 5;
const REGISTER_HEAD_BYTES = 8;
const NO_VALUE = new Uint8Array(0);

export function encodePull(pull: Pull): Uint8Array {
  const { after, withProposals, names, bytes, withTime, table, withReplicas } = pull;
  const fields = {
    ...after,
    proposals: withProposals,
    names,
    bytes,
    time: withTime,
    retirements: true,
    table,
    replicas: withReplicas,
  };
  return new TextEncoder().encode(JSON.stringify(fields));
}

/**
 * Decodes a request.
 * @throws BadInputError unless the payload is a position as JSON.
 */
export function decodePull(payload: Uint8Array): Pull {
  const { proposals, names, bytes, followed, time, retirements, table, replicas, ...after } = parsed(
    PULL,
    payload,
    'The position in a journal',
  );
  return {
    type: 'pull',
    after,
    withProposals: proposals,
    names,
    bytes,
    withTime: time,
    table,
    withReplicas: replicas,
    isTooOld: retirements && followed === undefined ? undefined : true,
  };
}

/** Returns the size of a register in a page. */
export function pulledBytes({ name, accepted }: PulledRegister): number {
  const { ballot, opId, value } = partsOf(accepted);
  return REGISTER_HEAD_BYTES + name.length + ballot.length + opId.length + value.length;
}

function partsOf(accepted: Accepted | null) {
  if (accepted === null) return { ballot: '', opId: '', value: NO_VALUE };
  return { ballot: formatBallot(accepted.ballot), ...accepted.proposal };
}

export function encodePulled(page: Pulled): Uint8Array {
  const { sender, next, end, retirements, table, replicas, stream, registers } = page;
  const head = new TextEncoder().encode(JSON.stringify({ sender, next, end, retirements, table, replicas, stream }));
  const registersAt = CHECKED_AT + 2 + head.length + 2;
  const bytes = new Uint8Array(registers.reduce((sum, register) => sum + pulledBytes(register), registersAt));
  const view = new DataView(bytes.buffer);
  bytes[0] = FRAME;
  view.setUint16(CHECKED_AT, head.length);
  bytes.set(head, CHECKED_AT + 2);
  view.setUint16(registersAt - 2, registers.length);
  let at = registersAt;
  for (const { name, accepted, decided } of registers) {
    const { ballot, opId, value } = partsOf(accepted);
    bytes.set([decided ? 1 : 0, name.length, ballot.length, opId.length], at);
    view.setUint32(at + 4, value.length);
    at = putAscii(bytes, putAscii(bytes, putAscii(bytes, at + REGISTER_HEAD_BYTES, name), ballot), opId);
    bytes.set(value, at);
    at += value.length;
  }
  view.setUint32(1, crc32(bytes.subarray(CHECKED_AT)));
  return bytes;
}

/**
 * Decodes a page.
 * @throws BadInputError if the payload is damaged, of another version, or not a page.
 */
export function decodePulled(payload: Uint8Array): Pulled {
  const from = new FrameReader(payload);
  assertFrameVersion(from.number(1));
  if (from.number(4) !== crc32(payload.subarray(CHECKED_AT))) {
    throw new BadInputError('A page of a journal arrived damaged, and was dropped. Pull it again.');
  }
  const head = parsed(HEAD, from.bytes(from.number(2)), 'The head of a page of a journal');
  const registers: PulledRegister[] = [];
  for (let left = from.number(2); left > 0; left -= 1) registers.push(readRegister(from));
  from.end();
  return { type: 'pulled', ...head, registers };
}

function readRegister(from: FrameReader): PulledRegister {
  const decided = from.number(1) === 1;
  const nameLength = from.number(1);
  const ballotLength = from.number(1);
  const opIdLength = from.number(1);
  const valueLength = from.number(4);
  const name = from.text(nameLength);
  const ballot = parseBallot(from.text(ballotLength));
  const opId = from.text(opIdLength);
  const value = from.bytes(valueLength);
  const isNameOnly = ballotLength + opIdLength + valueLength === 0;
  const problem =
    (isOfSystem(name) ? undefined : problemWithName(name)) ?? (isNameOnly ? undefined : problemWithOpId(opId));
  if (problem !== undefined) throw new BadInputError(`A page of a journal is malformed. ${problem}`);
  if (isNameOnly) return { name, accepted: null, decided };
  if (ballot === undefined) throw new BadInputError('A page of a journal is malformed: a ballot is ill-formed.');
  // A view of the value would keep the whole page in memory.
  return { name, accepted: { ballot, proposal: { opId, value: value.slice() } }, decided };
}

function parsed<T>(schema: z.ZodMiniType<T>, json: Uint8Array, what: string): T {
  try {
    return schema.parse(JSON.parse(new TextDecoder().decode(json)));
  } catch (cause) {
    throw new BadInputError(`${what} is malformed: nothing was read.`, cause);
  }
}

/** Returns the checksum of some names: see `JournalPosition.skipped`. */
export function checksumOf(names: readonly string[]): number {
  return crc32(new TextEncoder().encode(names.join(' ')));
}
