import { crc32 } from 'node:zlib';
import { type Ballot, parseBallot } from '../../protocol/ballot.ts';
import { broken } from '../../protocol/invariant.ts';
import { type Change, type RegisterState, UNTOUCHED } from '../../protocol/register.ts';
import { setBack } from '../failures.ts';
import { exists, indexFileOf } from '../files.ts';
import { unlessDamaged, type Watermark } from '../index/saved-index.ts';
import { type Block, blockOf, type ParseBlock, type Written } from '../journal/block.ts';
import { Database } from '../sqlite/database.ts';
import { readIdentity } from '../sqlite/identity.ts';
import { checksumOf } from '../sqlite/schema.ts';

/*
 * The blocks of schema 2. After the CRC-32 of the rest: the commit and the registers of the store with it, 8 bytes
 * each; the number of registers in the block, the length of the JSON, and that of the JSON with all texts, 4 bytes
 * each. Then come six columns of numbers, the JSON, the names, the operation ids, and the values, one behind the
 * other.
 */
const COMMIT_AT = 4;
const REGISTERS_AT = 12;
const COUNT_AT = 20;
const JSON_BYTES_AT = 24;
const TEXT_BYTES_AT = 28;
const COLUMNS_AT = 32;

/** The bits of the first column. */
const HAS_PROPOSAL = 1;
const IS_DECIDED = 2;
const IS_NEW = 4;
/** The register has accepted a proposal, which an earlier block has. */
const HAS_REFERENCE = 8;

/** The JSON of a block. */
interface Head {
  /** The list that two columns refer to. */
  readonly ballots: readonly string[];
  /** The notes about the commits of peers. */
  readonly peers: readonly (readonly [member: string, commits: number])[];
  /** The places of accepted proposals that earlier blocks have, in the order of their registers. */
  readonly references: readonly (readonly [commit: number, index: number])[];
}

/** Parses a block of schema 2 whose checksum is right, and returns it in the present format. */
export function parseBlock(bytes: Buffer, marks: Marks): Block {
  const commit = wholeAt(bytes, COMMIT_AT);
  const count = bytes.readUInt32LE(COUNT_AT);
  const numbers = new ColumnReader(bytes, COLUMNS_AT, count);
  const kinds = numbers.next();
  const promised = numbers.next();
  const accepted = numbers.next();
  const nameBytes = numbers.next();
  const opIdBytes = numbers.next();
  const valueBytes = numbers.next();
  const namesAt = numbers.at + bytes.readUInt32LE(JSON_BYTES_AT);
  const valuesAt = numbers.at + bytes.readUInt32LE(TEXT_BYTES_AT);
  const head: Head = JSON.parse(bytes.toString('latin1', numbers.at, namesAt));
  const ballots = head.ballots.map(ballotOf);

  const names = new SliceReader(bytes, namesAt, nameBytes);
  const opIds = new SliceReader(bytes, names.end, opIdBytes);
  const values = new SliceReader(bytes, valuesAt, valueBytes);
  const references = head.references.values();
  const written = new Map<Change, Written>();
  const changes = kinds.map((kind, index): Change => {
    const name = names.next().toString('latin1');
    const proposal = { opId: opIds.next().toString('latin1'), value: values.next() };
    const isAccepted = (kind & (HAS_PROPOSAL | HAS_REFERENCE)) !== 0;
    const ballot = ballots[accepted[index] as number] as Ballot;
    const after: RegisterState = {
      promised: ballots[promised[index] as number] as Ballot,
      accepted: isAccepted ? { ballot, proposal } : null,
      decided: (kind & IS_DECIDED) !== 0 || (isAccepted && marks.has(commit, index)),
    };
    const change = { name, before: (kind & IS_NEW) !== 0 ? UNTOUCHED : after, after };
    if ((kind & HAS_REFERENCE) !== 0) written.set(change, writtenAt(references.next().value));
    return change;
  });

  const newRegisters = kinds.filter((kind) => (kind & IS_NEW) !== 0).length;
  const last = { commit: commit - 1, registers: wholeAt(bytes, REGISTERS_AT) - newRegisters };
  const peers = head.peers.map(([member, commits]) => ({ member, commits }));
  return blockOf(last, peers, changes, (change) => written.get(change));
}

/** Reads columns of numbers. A column begins with the size of its numbers; 0 stands for one number for all. */
class ColumnReader {
  at: number;
  readonly #bytes: Buffer;
  readonly #count: number;

  constructor(bytes: Buffer, at: number, count: number) {
    this.#bytes = bytes;
    this.at = at;
    this.#count = count;
  }

  next(): number[] {
    const bytesEach = this.#bytes.readUInt8(this.at);
    const start = this.at + 1;
    this.at = start + (bytesEach === 0 ? 4 : this.#count * bytesEach);
    if (bytesEach === 0) return Array<number>(this.#count).fill(this.#bytes.readUInt32LE(start));
    return Array.from({ length: this.#count }, (_, index) =>
      this.#bytes.readUIntLE(start + index * bytesEach, bytesEach),
    );
  }
}

/** Reads parts of these lengths, one after the other. */
class SliceReader {
  readonly end: number;
  readonly #bytes: Buffer;
  readonly #lengths: IterableIterator<number>;
  #at: number;

  constructor(bytes: Buffer, at: number, lengths: readonly number[]) {
    this.#bytes = bytes;
    this.#at = at;
    this.#lengths = lengths.values();
    this.end = lengths.reduce((sum, length) => sum + length, at);
  }

  next(): Buffer {
    const start = this.#at;
    this.#at += this.#lengths.next().value ?? 0;
    return this.#bytes.subarray(start, this.#at);
  }
}

function wholeAt(bytes: Buffer, at: number): number {
  return Number(bytes.readBigUInt64LE(at));
}

function ballotOf(text: string): Ballot {
  const ballot = parseBallot(text);
  if (ballot === undefined) broken(`${text} is not a ballot`);
  return ballot;
}

function writtenAt(reference: Head['references'][number] | undefined): Written {
  if (reference === undefined) broken('A reference has no place');
  return { commit: reference[0], index: reference[1] };
}

/**
 * Returns a parser for the blocks of a store of schema 2. Only the index of that schema marks registers that were
 * decided after their commit.
 * @throws StoreCorruptError if the journal lacks the last commit that the index knows of, or has a different one.
 */
export async function blocksOfSchema2(database: Database, file: string): Promise<ParseBlock> {
  const { storeId } = await readIdentity(database, file);
  const marks = await readMarks(indexFileOf(file), storeId);
  const { commit, checksum } = marks.last;
  if (commit > 0) {
    const [row] = await database.read('SELECT block FROM journal WHERE id = ?', commit);
    if (!Buffer.isBuffer(row?.block) || row.block.readUInt32LE(0) !== checksum) throw setBack(file, commit);
  }
  return (bytes) => parseBlock(bytes, marks);
}

/*
 * The index of schema 2 has its entries in runs, and these in pages: rows of 32-bit words in the byte order of the
 * machine. The first is the CRC-32 of the others, then come the run, the page's place in it, the number of its
 * entries, and the entries.
 */
const INDEX_VERSION = 1;
/** The id of a page is its run times this number, plus its position in the run. */
const RUN_PAGES = 2 ** 20;
const HEADER_WORDS = 4;
const ENTRY_WORDS = 4;
/**
 * The position of the last two words of an entry: the low half of the commit; then 11 more bits of it, 20 of the
 * position in the block, and the mark.
 */
const MARK_COMMIT_AT = 2;
const PLACE_AT = 3;
const COMMIT_SHIFT = 21;
/** The most registers in a block, and the number of words with a bit for each. */
const BLOCK_REGISTERS = 64;
const BLOCK_WORDS = 2;

/** The header of the index. */
interface State {
  readonly storeId: string;
  /** The last commit in the index, and the checksum of its block. */
  readonly folded: Watermark;
  readonly runs: readonly { readonly id: number }[];
}

/** The registers that were marked as decided after their commit. */
export class Marks {
  /** The last commit that the index has. */
  readonly last: Watermark;
  readonly #bits: Uint32Array;

  constructor(last: Watermark) {
    this.last = last;
    this.#bits = new Uint32Array((last.commit + 1) * BLOCK_WORDS);
  }

  add(commit: number, index: number): void {
    const word = wordOf(commit, index);
    if (index < BLOCK_REGISTERS) this.#bits[word] = (this.#bits[word] ?? 0) | (1 << (index % 32));
  }

  has(commit: number, index: number): boolean {
    return ((this.#bits[wordOf(commit, index)] ?? 0) & (1 << (index % 32))) !== 0;
  }
}

function wordOf(commit: number, index: number): number {
  return commit * BLOCK_WORDS + Math.floor(index / 32);
}

/**
 * Reads the marks of a store. A damaged or missing index has none, which costs reads from a quorum and loses nothing.
 */
export async function readMarks(path: string, storeId: string): Promise<Marks> {
  const none = new Marks({ commit: 0, checksum: 0 });
  if (!(await exists(path))) return none;
  const marks = await unlessDamaged(async () => {
    const database = await Database.openToRead(path);
    try {
      const state = await readState(database);
      return state?.storeId === storeId ? await marksOf(database, state) : undefined;
    } finally {
      await database.close().catch(() => undefined);
    }
  });
  return marks ?? none;
}

async function readState(database: Database): Promise<State | undefined> {
  const [version] = await database.all('PRAGMA user_version');
  if (version?.user_version !== INDEX_VERSION) return undefined;
  const [row] = await database.all('SELECT state, checksum FROM state');
  return checksumOf(['index', row?.state]) === row?.checksum ? JSON.parse(String(row?.state)) : undefined;
}

async function marksOf(database: Database, { folded, runs }: State): Promise<Marks> {
  const marks = new Marks(folded);
  for (const { id: run } of runs) {
    for (let page = 0; ; page += 1) {
      const [row] = await database.read('SELECT page FROM pages WHERE id = ?', run * RUN_PAGES + page);
      if (row === undefined) break;
      const words = wordsOf(row.page);
      if (words[0] === crc32(new Uint8Array(words.buffer, 4)) && words[1] === run && words[2] === page)
        addTo(marks, words);
    }
  }
  return marks;
}

function addTo(marks: Marks, words: Uint32Array): void {
  const end = HEADER_WORDS + (words[HEADER_WORDS - 1] as number) * ENTRY_WORDS;
  for (let at = HEADER_WORDS; at < end; at += ENTRY_WORDS) {
    const place = words[at + PLACE_AT] as number;
    const commit = (place >>> COMMIT_SHIFT) * 2 ** 32 + (words[at + MARK_COMMIT_AT] as number);
    if ((place & 1) === 1) marks.add(commit, (place >>> 1) & (2 ** 20 - 1));
  }
}

/** Copies a page, because words need an aligned buffer. */
function wordsOf(page: unknown): Uint32Array {
  const bytes = page instanceof Uint8Array ? page : new Uint8Array(0);
  const words = new Uint32Array(Math.max(HEADER_WORDS, Math.floor(bytes.length / 4)));
  new Uint8Array(words.buffer).set(bytes.subarray(0, words.byteLength));
  return words;
}
