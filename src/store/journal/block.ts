import { crc32 } from 'node:zlib';
import { member, proposal } from '../../codec/protocol.ts';
import { Reader } from '../../codec/reader.ts';
import { list, struct, whole } from '../../codec/schema.ts';
import { SEPARATOR, Writer } from '../../codec/writer.ts';
import { type Ballot, type MemberId, NO_BALLOT, sameBallot } from '../../protocol/ballot.ts';
import { broken } from '../../protocol/invariant.ts';
import { type Change, isOfEpochs, type Proposal } from '../../protocol/register.ts';
import { damaged } from '../environment.ts';

/*
 * A block is the bytes of one commit: a CRC-32 of the rest, then one record with a head and the registers.
 */
const CRC_BYTES = 4;

/** The place of a proposal: its commit, and its position among the registers there. */
export interface Written {
  readonly commit: number;
  readonly index: number;
}

interface BlockHead {
  readonly commit: number;
  /** The number of registers in the store with this commit. */
  readonly registers: number;
  /** The number of registers without an earlier state. */
  readonly newRegisters: number;
  /** The notes about the commits of peers. */
  readonly peers: readonly { readonly member: MemberId; readonly commits: number }[];
}

const commit = whole(1, 'a commit');
const count = whole(0, 'a count');

const HEAD = struct<BlockHead>({
  commit,
  registers: count,
  newRegisters: count,
  peers: list(struct<BlockHead['peers'][number]>({ member, commits: count }), 'peers'),
});

/** The bits of the first number of a register. */
const IS_NEW = 1;
const IS_DECIDED = 2;
/** The register has accepted a proposal, which follows. */
const HAS_PROPOSAL = 4;
/** The register has accepted a proposal, which an earlier block has. */
const HAS_REFERENCE = 8;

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
 * The registers of a block, in one column for each field. Finding one register reads all names, so texts and values
 * stay in the bytes, and only their positions are kept. Names and ids are not validated again, because the checksum
 * covers them.
 */
class BlockRegisters {
  readonly kinds: number[] = [];
  readonly names: number[] = [];
  readonly promised: Ballot[] = [];
  readonly acceptedAt: (Ballot | null)[] = [];
  readonly references: (Written | undefined)[] = [];
  readonly opIds: number[] = [];
  /** The beginning of each value, and the end of the last one. */
  readonly values: number[] = [];
  readonly #bytes: Buffer;
  readonly #reader: Reader;

  constructor(bytes: Buffer) {
    const from = new Reader(bytes, CRC_BYTES, true);
    this.#bytes = bytes;
    this.#reader = from;
    HEAD.read(from);
    for (let left = count.read(from); left > 0; left -= 1) {
      const kind = from.number();
      const hasProposal = (kind & HAS_PROPOSAL) !== 0;
      this.kinds.push(kind);
      this.names.push(from.skipText());
      this.promised.push(from.ballot());
      this.acceptedAt.push(kind < HAS_PROPOSAL ? null : from.ballot());
      this.opIds.push(hasProposal ? from.skipText() : 0);
      this.values.push(hasProposal ? from.skipValue() : from.valueAt);
      this.references.push((kind & HAS_REFERENCE) === 0 ? undefined : written.read(from));
    }
    this.values.push(from.valueAt);
    from.end();
  }

  name(index: number): string {
    return this.#text(this.names[index] as number);
  }

  /** Compares the name of a register without creating a string: from its end, because most names begin alike. */
  isNamed(index: number, name: string): boolean {
    const start = this.names[index] as number;
    for (let at = name.length - 1; at >= 0; at -= 1) if (this.#bytes[start + at] !== name.charCodeAt(at)) return false;
    return this.#endOf(start) === start + name.length;
  }

  proposal(index: number): Proposal {
    const value = this.#reader.copyValue(this.values[index] as number, this.values[index + 1] as number);
    return { opId: this.#text(this.opIds[index] as number), value };
  }

  #text(start: number): string {
    return this.#bytes.toString('latin1', start, this.#endOf(start));
  }

  #endOf(start: number): number {
    const end = this.#bytes.indexOf(SEPARATOR.charCodeAt(0), start);
    return end === -1 || end > this.#reader.textsEnd ? this.#reader.textsEnd : end;
  }
}

/** The state of a register in a block, except the proposal, which may be in an earlier block. */
export interface Saved {
  readonly promised: Ballot;
  readonly decided: boolean;
  /** The ballot and the place of the accepted proposal. Null if none was accepted. */
  readonly accepted: { readonly ballot: Ballot; readonly at: Written } | null;
}

/** The extent of a journal. */
export type Extent = Pick<Block, 'commit' | 'checksum' | 'registers'>;

/** The block of one commit. Most blocks are written and never read, so the registers are parsed on demand. */
export class Block implements BlockHead {
  readonly bytes: Buffer;
  readonly commit: number;
  readonly registers: number;
  readonly newRegisters: number;
  readonly peers: BlockHead['peers'];
  #read: BlockRegisters | undefined;

  constructor(bytes: Buffer, head = HEAD.read(new Reader(bytes, CRC_BYTES))) {
    this.bytes = bytes;
    this.commit = head.commit;
    this.registers = head.registers;
    this.newRegisters = head.newRegisters;
    this.peers = head.peers;
  }

  get checksum(): number {
    return this.bytes.readUInt32LE(0);
  }

  get names(): string[] {
    return this.#registers.kinds.map((_, index) => this.#registers.name(index));
  }

  /** Finds the latest state of a register in this block, which may have several. Undefined if there is none. */
  find(name: string): number | undefined {
    const registers = this.#registers;
    for (let index = registers.kinds.length - 1; index >= 0; index -= 1)
      if (registers.isNamed(index, name)) return index;
    return undefined;
  }

  /** Returns whether the register had no state before. */
  isNew(index: number): boolean {
    return (this.#kind(index) & IS_NEW) !== 0;
  }

  saved(index: number): Saved {
    const decided = (this.#kind(index) & IS_DECIDED) !== 0;
    const { promised, acceptedAt, references } = this.#registers;
    const ballot = acceptedAt[index] as Ballot | null;
    const at = references[index] ?? { commit: this.commit, index };
    return { promised: promised[index] as Ballot, decided, accepted: ballot === null ? null : { ballot, at } };
  }

  /** Copies a proposal out of this block. A view of it would keep the whole block in memory. */
  proposal(index: number): Proposal {
    if ((this.#kind(index) & HAS_PROPOSAL) === 0) broken(`Block ${this.commit} has no proposal ${index}`);
    return this.#registers.proposal(index);
  }

  #kind(index: number): number {
    const kind = this.#registers.kinds[index];
    if (kind === undefined) broken(`Block ${this.commit} has no register ${index}`);
    return kind;
  }

  get #registers(): BlockRegisters {
    this.#read ??= new BlockRegisters(this.bytes);
    return this.#read;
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
  const newRegisters = changes.filter(({ name, before }) => isNew(before) && !isOfEpochs(name)).length;
  const head = { commit: last.commit + 1, registers: last.registers + newRegisters, newRegisters, peers };
  writer.clear();
  HEAD.put(writer, head);
  count.put(writer, changes.length);
  for (const change of changes) putRegister(writer, change, writtenBefore(change));
  const bytes = writer.finish(CRC_BYTES);
  bytes.writeUInt32LE(crc32(bytes.subarray(CRC_BYTES)), 0);
  return new Block(bytes, head);
}

/** Returns whether a register has no state. */
export function isNew({ promised }: Change['before']): boolean {
  return sameBallot(promised, NO_BALLOT);
}

/**
 * Reads the block of a commit.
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
    if (block.commit === commit) return block;
  }
  throw damaged(`Commit ${commit} in ${file} is damaged: the disk no longer has the bytes that were written.`);
}

/** Parses the bytes of a block whose checksum is right. */
export type ParseBlock = (bytes: Buffer) => Block;
