import { ENTRIES_MAX, Malformed, UnknownKind } from '../../common/codec/malformed.ts';
import {
  ballot,
  credentials,
  fastAccept,
  fastAccepted,
  floor,
  heartbeat,
  member,
  name,
  refusal,
  reply,
  request,
  token,
} from '../../common/codec/protocol.ts';
import { Reader } from '../../common/codec/reader.ts';
import {
  added,
  type BinaryCodec,
  flag,
  list,
  maybe,
  oneOf,
  rest,
  struct,
  tagged,
  whole,
} from '../../common/codec/schema.ts';
import { Writer } from '../../common/codec/writer.ts';
import { BadInputError } from '../../common/contract/errors.ts';
import { frameVersionOf } from '../../common/contract/frame.ts';
import type { HomeLag } from '../../common/contract/status.ts';
import { decodePull, decodePulled, encodePull, encodePulled, type Pulled } from '../../common/formats/journal.ts';
import type { Follows, PeerMessage, Received, Stage } from '../../common/ports.ts';
import type { MemberId } from '../../protocol/ballot.ts';
import type { Epoch, Replica } from '../../protocol/epochs.ts';
import type { FloorReport } from '../../protocol/floor.ts';
import { MEMBERS_MAX } from '../../protocol/membership.ts';
import type { RegionReport } from '../../protocol/passing.ts';
import { passedWrite } from './passed-write.ts';

/** The version that all members read. They use it until all of them support a later one. */
export const WIRE_VERSION = 6;
/**
 * A version that is read, but never written. Its messages are a subset of those of version 6. Members of 0.10.0 send heartbeats
 * in it, and use it for more until they have heard all peers. Its presences reveal another cluster, so keep reading those.
 */
const READ_ONLY_VERSION = 5;
/** The high half of the first byte marks a message between members. Its low half is the version. */
const VERSION_FAMILY = 0xd0;

const sender = credentials;
const stage = oneOf<Stage>('the stage of a member', 'joining', 'serving', 'left');

const replica = struct<Replica>({ member, storeId: token('the id of a store') });
const follows = struct<Follows>({
  storeId: token('the id of a store'),
  commit: whole(0, 'a commit'),
  undecided: list(name, 'registers that are undecided'),
});

type Sent = Exclude<PeerMessage, Pulled>;

const awaited = list(member, 'members that are awaited', MEMBERS_MAX);

const forwarders = added(list(member, 'passers of a fast accept', MEMBERS_MAX));
const regionReport = struct<RegionReport>({
  region: maybe(token('the name of a region'), 'whether a region has a name'),
  isLeader: flag('whether a member is the leader'),
  isFastPath: flag('whether a member is on the fast path'),
});

const homeLag = struct<HomeLag>({ tookMs: whole(0, 'a time'), othersMs: whole(0, 'a time') });

const message = tagged<Sent>('a message', {
  requests: [1, { sender, requests: rest(request) }],
  replies: [2, { sender, replies: rest(reply) }],
  'fast-accept': [3, { sender, fastAccept, awaited, forwarders }],
  'fast-accepted': [4, { sender, fastAccepted }],
  probe: [5, { sender, homeLag: added(homeLag) }],
  charge: [6, { sender, hasWriter: flag('whether the writes are looked after') }],
  heartbeat: [7, { sender, heartbeat }],
  welcome: [8, { sender, heartbeat }],
  refusal: [9, { sender, refusal }],
  seal: [11, { sender, epoch: whole(1, 'the next epoch') }],
  sealed: [12, { sender, follows: list(follows, 'stores that are followed', MEMBERS_MAX) }],
  moved: [
    13,
    { sender, epoch: struct<Epoch>({ number: whole(0, 'an epoch'), replicas: list(replica, 'members', MEMBERS_MAX) }) },
  ],
  presence: [10, { sender, heartbeat, stage }],
  raise: [14, { sender, ballot: floor }],
  floor: [15, { sender, report: struct<FloorReport>({ floor, commit: whole(0, 'a commit') }) }],
  region: [16, { sender, report: regionReport }],
  pass: [17, { sender, writes: rest(passedWrite) }],
  vote: [18, { sender, ballot, fastAccepted }],
});

/** The schemas of one version of the messages. */
interface Encoding {
  readonly message: typeof message;
  readonly request: typeof request;
  readonly reply: typeof reply;
}

/**
 * The versions that this release writes. A change that members of the last release could not read is a new version:
 * members use it once all of them support it. From version 6 on, members skip unknown fields at the end of a message,
 * and unknown kinds of messages.
 */
const ENCODINGS: ReadonlyMap<number, Encoding> = new Map([[WIRE_VERSION, { message, request, reply }]]);
const VERSIONS: readonly number[] = [...ENCODINGS.keys()];

/** The first byte of a pull, which is JSON. */
const BRACE = 0x7b;

/** Encodes messages between members: a byte for the version, then one record. Pulls are JSON, as tools send them. */
export class PeerCodec {
  readonly #writer = new Writer();

  /**
   * Encodes a message as one or more payloads. Requests, replies and passed writes are independent of each other, so they
   * are split where a payload would exceed `bytesMax`. A single entry, or a message of another type, makes
   * one payload that may exceed it.
   * @param version one of `VERSIONS`.
   * @throws BadInputError for a batch with more entries than other members would read.
   */
  encode(one: Received, bytesMax: number, version = WIRE_VERSION): Uint8Array[] {
    if (one.type === 'pull') return [encodePull(one)];
    if (one.type === 'pulled') return [encodePulled(one)];
    // A failed earlier call may have left bytes behind.
    this.#writer.clear();
    const { message, request, reply } = encodingOf(version);
    try {
      const putHead = (head: Exclude<PeerMessage, Pulled>) => () => message.put(this.#writer, head);
      const cut = { version, bytesMax };
      if (one.type === 'requests')
        return this.#encodeCut(putHead({ ...one, requests: [] }), one.requests, request, cut);
      if (one.type === 'replies') return this.#encodeCut(putHead({ ...one, replies: [] }), one.replies, reply, cut);
      if (one.type === 'pass') return this.#encodeCut(putHead({ ...one, writes: [] }), one.writes, passedWrite, cut);
      message.put(this.#writer, one);
      return [this.#finish(version)];
    } catch (error) {
      throw badInput(error);
    }
  }

  /**
   * Decodes one payload. Does not check the sender.
   * @throws OtherVersionError for a message of a member that speaks another version.
   * @throws PassedOverError for a kind of message that only a later release knows.
   * @throws BadInputError for anything else that `encode` does not produce.
   */
  decode(payload: Uint8Array): Received {
    const first = payload[0] ?? 0;
    if ((first & 0xf0) !== VERSION_FAMILY) return decodeOfJournal(payload);
    const version = first - VERSION_FAMILY;
    const isReadOnly = version === READ_ONLY_VERSION;
    const schema = encodingOf(isReadOnly ? WIRE_VERSION : version).message;
    const { buffer, byteOffset, byteLength } = payload;
    try {
      const reader = new Reader(Buffer.isBuffer(payload) ? payload : Buffer.from(buffer, byteOffset, byteLength), 1);
      const one = schema.read(reader);
      if (isReadOnly) reader.end();
      return one;
    } catch (error) {
      throw !isReadOnly && error instanceof UnknownKind ? new PassedOverError(error.message) : badInput(error);
    }
  }

  #encodeCut<T>(
    putHead: () => void,
    entries: readonly T[],
    entry: BinaryCodec<T>,
    { version, bytesMax }: { readonly version: number; readonly bytesMax: number },
  ): Uint8Array[] {
    const out = this.#writer;
    const payloads: Uint8Array[] = [];
    let inPayload = 0;
    putHead();
    for (const one of entries) {
      out.mark();
      entry.put(out, one);
      inPayload += 1;
      if (inPayload === 1 || (inPayload <= ENTRIES_MAX && 1 + out.bytes <= bytesMax)) continue;
      out.rewind();
      payloads.push(this.#finish(version));
      putHead();
      entry.put(out, one);
      inPayload = 1;
    }
    payloads.push(this.#finish(version));
    return payloads;
  }

  #finish(version: number): Uint8Array {
    const payload = this.#writer.finish(1);
    payload[0] = VERSION_FAMILY + version;
    return payload;
  }
}

/** The error for a message in another version. */
export class OtherVersionError extends BadInputError {
  readonly version: number;

  constructor(version: number) {
    super(
      `Its sender uses version ${version} of the messages between members, but this member uses version ${VERSIONS.join(' or ')}, so they ignore each other. Nothing is lost: a majority with one version keeps serving. Run the same release of stele on all members, as docs/UPGRADES.md describes.`,
    );
    this.version = version;
  }
}

/** The error for a kind of message that only later releases have. It is not meant for this member. */
export class PassedOverError extends BadInputError {}

function encodingOf(version: number): Encoding {
  const encoding = ENCODINGS.get(version);
  if (encoding === undefined) throw new OtherVersionError(version);
  return encoding;
}

/** Decodes a pull or its page. Both have the form that tools use. */
function decodeOfJournal(payload: Uint8Array): Received {
  if (payload[0] === BRACE) return decodePull(payload);
  if (frameVersionOf(payload) !== undefined) return decodePulled(payload);
  throw malformed('its first byte is wrong');
}

function badInput(error: unknown): unknown {
  return error instanceof Malformed ? malformed(error.message) : error;
}

function malformed(what: string): BadInputError {
  return new BadInputError(
    `A message between members is malformed: ${what}. It was dropped, and nothing was changed. If this happens again, look for another program that publishes on the subjects of the members.`,
  );
}

/**
 * Finds the latest version of the messages that all members of an epoch support. A heartbeat lists the versions of its
 * sender, in the part of its subject that names the kind of message, such as `hello-6`.
 */
export class WireVersions {
  /** The versions of each other member, as of its last heartbeat. Without a heartbeat, only `WIRE_VERSION` is certain. */
  readonly #known: Map<MemberId, readonly number[]>;
  #common = WIRE_VERSION;

  constructor(others: readonly MemberId[]) {
    this.#known = new Map(others.map((member) => [member, [WIRE_VERSION]]));
  }

  /** The highest version that all members support. */
  get common(): number {
    return this.#common;
  }

  /**
   * Records the versions in a heartbeat.
   * @param kind the part of its subject that names the kind of message.
   */
  hear(member: MemberId, kind: string): void {
    if (!this.#known.has(member)) return;
    const [, ...later] = kind.split('-').map(Number);
    this.#known.set(member, [WIRE_VERSION, ...later]);
    const known = [...this.#known.values()];
    this.#common = Math.max(...VERSIONS.filter((version) => known.every((versions) => versions.includes(version))));
  }
}

/** The kinds of message whose token in a subject is not their type. */
const KINDS: Partial<Record<Received['type'], string>> = {
  heartbeat: ['hello', ...VERSIONS].join('-'),
  'fast-accept': 'open',
  'fast-accepted': 'opened',
};

/** Returns the part of a subject that names the kind of message. */
export function kindOf(type: Received['type']): string {
  return KINDS[type] ?? type;
}
