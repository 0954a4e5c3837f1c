import { crc32 } from 'node:zlib';
import { member, proposal } from '../../common/codec/protocol.ts';
import { Reader } from '../../common/codec/reader.ts';
import { list, struct, whole } from '../../common/codec/schema.ts';
import { LINE_FEED, Writer } from '../../common/codec/writer.ts';
import { type Ballot, type MemberId, NO_BALLOT, sameBallot } from '../../protocol/ballot.ts';
import { broken } from '../../protocol/invariant.ts';
import { type Change, isOfSystem, type Proposal } from '../../protocol/register.ts';
import { damagedBlock } from '../failures.ts';

/*
 * A block is the bytes of one commit: a CRC-32 of the rest, then one record with a head and the registers.
 *
 * Erasing replaces blocks. A replacement begins with the number 0, which is no commit, and with its origin. A thinned
 * block has an empty slot for each erased register, so the others keep their positions. A hole has no registers, and
 * stands for a range of commits.
 */
const CRC_BYTES = 4;

/** The place of a proposal: its commit, and its position among the registers there. */
export interface Written {
  readonly commit: number;
  readonly index: number;
}

interface BlockHead {
  readonly commit: number;
  /** The number of registers that the store has saved up to this commit, including those erased since. */
  readonly registers: number;
  /** The number of registers without an earlier state. */
  readonly newRegisters: number;
  /** The notes about the commits of peers. */
  readonly peers: readonly { readonly member: MemberId; readonly commits: number }[];
}

/** What a replacement keeps of the blocks that it stands for. */
interface Origin {
  /** The first commit. The head has the last one. */
  readonly first: number;
  /** The checksum that the block of the last commit was written with. Indexes refer to it. */
  readonly checksum: number;
}

const commit = whole(1, 'a commit');
const count = whole(0, 'a count');

const ORIGIN = struct<Origin>({ first: commit, checksum: count });
const AFTER_COMMIT = struct<Omit<BlockHead, 'commit'>>({
  registers: count,
  newRegisters: count,
  peers: list(struct<BlockHead['peers'][number]>({ member, commits: count }), 'peers'),
});

function putHead(out: Writer, head: BlockHead, origin?: Origin): void {
  if (origin !== undefined) {
    out.number(0);
    ORIGIN.put(out, origin);
  }
  commit.put(out, head.commit);
  AFTER_COMMIT.put(out, head);
}

function readHead(from: Reader): BlockHead & { readonly origin?: Origin } {
  const first = from.number();
  if (first > 0) return { commit: first, ...AFTER_COMMIT.read(from) };
  return { origin: ORIGIN.read(from), commit: commit.read(from), ...AFTER_COMMIT.read(from) };
}

/** The bits of the first number of a register. */
const IS_NEW = 1;
const IS_DECIDED = 2;
/** The register has accepted a proposal, which follows. */
const HAS_PROPOSAL = 4;
/** The register has accepted a proposal, which an earlier block has. */
const HAS_REFERENCE = 8;
/** The whole of an empty slot. */
const ERASED = 16;

const written = struct<Written>({ commit, index: count });

function putRegister(out: Writer, { name, before, after }: Change, reference: Written | undefined): void {
  const { promised, decided, accepted } = after;
  const held = accepted === null ? 0 : reference === undefined ? HAS_PROPOSAL : HAS_REFERENCE;
  out.number((isNew(before) ? IS_NEW : 0) | (decided ? IS_DECIDED : 0) | held);
  out.text(name);
  out.ballot(promised);
  if (accepted === null) return;
  out.ballot(accepted.ballot);
  if (reference === undefined) proposal.put(out, accepted.proposal);
  else written.put(out, reference);
}

/**
 * The registers of the block that was used last, in one column for each field. All blocks share it: most are read for
 * one register, and columns of their own would take as much memory as their bytes. Texts and values stay in the bytes.
 * The registers are parsed in order, as far as they are needed.
 * Names and ids are not validated again, because the checksum covers them.
 */
class Columns {
  /** The block that they describe, by its `#id`. */
  of = 0;
  count = 0;
  textsEnd = 0;
  readonly kinds: number[] = [];
  readonly names: number[] = [];
  readonly promised: Ballot[] = [];
  readonly acceptedAt: (Ballot | null)[] = [];
  readonly references: (Written | undefined)[] = [];
  readonly opIds: number[] = [];
  /** The beginning of each value, and the end of the last one. The values follow the texts. */
  readonly values: number[] = [];
  /** The number of registers in the columns. */
  parsed = 0;
  /** Stands before the next register. Undefined after the last. */
  #from: Reader | undefined;

  begin(id: number, bytes: Buffer): void {
    this.of = 0;
    const from = new Reader(bytes, CRC_BYTES, true);
    readHead(from);
    this.count = count.read(from);
    this.textsEnd = from.textsEnd;
    this.parsed = 0;
    this.#from = from;
    this.of = id;
  }

  /** Parses up to the register at an index, but none whose texts begin after a byte. */
  parseTo(last: number, textAt = this.textsEnd + 1): this {
    const { of } = this;
    const from = this.#from;
    if (from === undefined) return this;
    // If the block is malformed, the next use begins again, and fails too.
    this.of = 0;
    while (this.parsed <= last && this.parsed < this.count && from.textAt <= textAt) this.#parse(from, this.parsed++);
    this.values[this.parsed] = from.valueAt;
    if (this.parsed === this.count) {
      from.end();
      this.#from = undefined;
    }
    this.of = of;
    return this;
  }

  #parse(from: Reader, index: number): void {
    const kind = from.number();
    const isErased = kind === ERASED;
    const hasProposal = (kind & HAS_PROPOSAL) !== 0;
    this.kinds[index] = kind;
    this.names[index] = isErased ? 0 : from.skipText();
    this.promised[index] = isErased ? NO_BALLOT : from.ballot();
    this.acceptedAt[index] = kind < HAS_PROPOSAL || isErased ? null : from.ballot();
    this.opIds[index] = hasProposal ? from.skipText() : 0;
    this.values[index] = hasProposal ? from.skipValue() : from.valueAt;
    this.references[index] = (kind & HAS_REFERENCE) === 0 ? undefined : written.read(from);
  }
}

const columns = new Columns();
let lastId = 0;

/** The state of a register in a block, except the proposal, which may be in an earlier block. */
export interface Saved {
  readonly promised: Ballot;
  readonly decided: boolean;
  /** The ballot and the place of the accepted proposal. Null if none was accepted. */
  readonly accepted: { readonly ballot: Ballot; readonly at: Written } | null;
}

/** The extent of a journal. */
export type Extent = Pick<Block, 'commit' | 'checksum' | 'registers'>;

/** The block of one commit, or a hole. Most blocks are written and never read, so the registers are parsed on demand. */
export class Block implements BlockHead {
  readonly bytes: Buffer;
  readonly commit: number;
  readonly registers: number;
  readonly newRegisters: number;
  readonly peers: BlockHead['peers'];
  readonly #origin: Origin | undefined;
  readonly #id = ++lastId;

  constructor(bytes: Buffer, head = readHead(new Reader(bytes, CRC_BYTES, true))) {
    this.bytes = bytes;
    this.commit = head.commit;
    this.registers = head.registers;
    this.newRegisters = head.newRegisters;
    this.peers = head.peers;
    this.#origin = head.origin;
  }

  /** The first commit that the block stands for. Only a hole stands for several. */
  get first(): number {
    return this.#origin?.first ?? this.commit;
  }

  /** The checksum that the commit was written with. Erasing does not change it. */
  get checksum(): number {
    return this.#origin?.checksum ?? this.bytes.readUInt32LE(0);
  }

  /** Whether registers were erased from it: it is thinned, or a hole. */
  get isReplacement(): boolean {
    return this.#origin !== undefined;
  }

  /** The number of its registers, including erased ones. */
  get slots(): number {
    return this.#columns.count;
  }

  get isHole(): boolean {
    return this.isReplacement && this.slots === 0;
  }

  /** Returns whether one of its commits was written with a checksum. A hole can tell only for its last commit. */
  wasWrittenAs(mark: Pick<Block, 'commit' | 'checksum'>): boolean {
    return mark.commit < this.commit || mark.checksum === this.checksum;
  }

  /** The name of each slot; the empty string for an erased register. */
  get names(): string[] {
    const { count, kinds, names } = this.#columns.parseTo(this.#columns.count);
    return names.slice(0, count).map((start, index) => (kinds[index] === ERASED ? '' : this.#text(start)));
  }

  /** Finds the latest state of a register in this block, which may have several. Undefined if there is none. */
  find(name: string): number | undefined {
    const { count, textsEnd } = this.#columns;
    // The match may be part of another text, but no register after it can have the name.
    const lastMatch = this.bytes.lastIndexOf(name, textsEnd - 1, 'latin1');
    const { parsed, kinds, names } = this.#columns.parseTo(count, lastMatch);
    for (let index = parsed - 1; index >= 0; index -= 1)
      if (this.#hasText(names[index] as number, name) && kinds[index] !== ERASED) return index;
    return undefined;
  }

  /** Returns whether the register had no state before. */
  isNew(index: number): boolean {
    return (this.#kind(index) & IS_NEW) !== 0;
  }

  /** Returns whether the register was saved as decided. */
  isDecided(index: number): boolean {
    return (this.#kind(index) & IS_DECIDED) !== 0;
  }

  saved(index: number): Saved {
    const decided = this.isDecided(index);
    const { promised, acceptedAt, references } = this.#columns;
    const ballot = acceptedAt[index] as Ballot | null;
    const at = references[index] ?? { commit: this.commit, index };
    return { promised: promised[index] as Ballot, decided, accepted: ballot === null ? null : { ballot, at } };
  }

  /** Copies a proposal out of this block. A view of it would keep the whole block in memory. */
  proposal(index: number): Proposal {
    if ((this.#kind(index) & HAS_PROPOSAL) === 0) broken(`Block ${this.commit} has no proposal ${index}`);
    const { opIds, values, textsEnd } = this.#columns;
    const value = this.bytes.subarray(textsEnd + (values[index] as number), textsEnd + (values[index + 1] as number));
    return { opId: this.#text(opIds[index] as number), value: new Uint8Array(value) };
  }

  #kind(index: number): number {
    const { count, kinds } = this.#columns.parseTo(index);
    const kind = index < count ? kinds[index] : undefined;
    if (kind === undefined) broken(`Block ${this.commit} has no register ${index}`);
    return kind;
  }

  /** Compares a text without creating a string: from its end, because most names begin alike. */
  #hasText(start: number, text: string): boolean {
    for (let at = text.length - 1; at >= 0; at -= 1) if (this.bytes[start + at] !== text.charCodeAt(at)) return false;
    return this.#endOf(start) === start + text.length;
  }

  #text(start: number): string {
    return this.bytes.toString('latin1', start, this.#endOf(start));
  }

  #endOf(start: number): number {
    const { textsEnd } = this.#columns;
    let end = start;
    while (end < textsEnd && this.bytes[end] !== LINE_FEED) end += 1;
    return end;
  }

  /** Valid until another block is used. */
  get #columns(): Columns {
    if (columns.of !== this.#id) columns.begin(this.#id, this.bytes);
    return columns;
  }
}

const writer = new Writer();

/**
 * Builds the block of one commit.
 * @param last the commit before it.
 * @param writtenBefore finds the accepted proposal of a change in an earlier block. Undefined writes it here.
 */
export function blockOf(
  last: Pick<BlockHead, 'commit' | 'registers'>,
  peers: BlockHead['peers'],
  changes: readonly Change[],
  writtenBefore: (change: Change) => Written | undefined = () => undefined,
): Block {
  const newRegisters = changes.filter(({ name, before }) => isNew(before) && !isOfSystem(name)).length;
  const head = { commit: last.commit + 1, registers: last.registers + newRegisters, newRegisters, peers };
  writer.clear();
  putHead(writer, head);
  count.put(writer, changes.length);
  for (const change of changes) putRegister(writer, change, writtenBefore(change));
  return new Block(finished(), head);
}

/** Builds the replacement of a block that keeps only the registers at some positions. */
export function thinnedBlockOf(block: Block, isKept: (index: number) => boolean): Block {
  const { names } = block;
  writer.clear();
  putHead(writer, block, block);
  count.put(writer, names.length);
  for (const [index, name] of names.entries()) {
    if (name !== '' && isKept(index)) copyRegister(writer, block, index, name);
    else writer.number(ERASED);
  }
  return new Block(finished());
}

function copyRegister(out: Writer, block: Block, index: number, name: string): void {
  const { promised, decided, accepted } = block.saved(index);
  const held = accepted === null ? 0 : accepted.at.commit === block.commit ? HAS_PROPOSAL : HAS_REFERENCE;
  out.number((block.isNew(index) ? IS_NEW : 0) | (decided ? IS_DECIDED : 0) | held);
  out.text(name);
  out.ballot(promised);
  if (accepted === null) return;
  out.ballot(accepted.ballot);
  if (held === HAS_PROPOSAL) proposal.put(out, block.proposal(accepted.at.index));
  else written.put(out, accepted.at);
}

/** Builds the hole that replaces one or more consecutive blocks. Their notes about peers are dropped. */
export function holeOf(blocks: readonly Block[]): Block {
  const last = blocks.at(-1) as Block;
  const newRegisters = blocks.reduce((sum, block) => sum + block.newRegisters, 0);
  const head = { commit: last.commit, registers: last.registers, newRegisters, peers: [] };
  writer.clear();
  putHead(writer, head, { first: (blocks[0] as Block).first, checksum: last.checksum });
  count.put(writer, 0);
  return new Block(finished());
}

function finished(): Buffer {
  const bytes = writer.finish(CRC_BYTES);
  bytes.writeUInt32LE(crc32(bytes.subarray(CRC_BYTES)), 0);
  return bytes;
}

export function bytesOf(blocks: readonly Block[]): number {
  return blocks.reduce((sum, { bytes }) => sum + bytes.length, 0);
}

/** Returns whether a register has no state. */
export function isNew({ promised }: Change['before']): boolean {
  return sameBallot(promised, NO_BALLOT);
}

/**
 * Reads the block of a commit, or the hole that stands for it.
 * @param parse reads the bytes once their checksum is verified, which all schemas have in the same place.
 * @throws StoreCorruptError if the bytes have changed since they were written.
 */
export function readBlock(
  file: string,
  commit: number,
  bytes: unknown,
  parse = (whole: Buffer) => new Block(whole),
): Block {
  if (
    Buffer.isBuffer(bytes) &&
    bytes.length > CRC_BYTES &&
    bytes.readUInt32LE(0) === crc32(bytes.subarray(CRC_BYTES))
  ) {
    const block = parse(bytes);
    if (block.first <= commit && commit <= block.commit) return block;
  }
  const finding = `Commit ${commit} in ${file} is damaged: the disk no longer has the bytes that were written.`;
  throw damagedBlock(finding, commit - 1);
}

/** Parses the bytes of a block whose checksum is right. */
export type ParseBlock = (bytes: Buffer) => Block;
