import { type FileHandle, open } from 'node:fs/promises';
import { ifThere } from '../files.ts';

/** The number of frames that are read at once. */
const STEP_FRAMES = 256;

/**
 * Returns whether a write-ahead log has a commit that the file may lack: whether its first transaction is complete.
 * @param log the path of the log, which may be missing.
 */
export async function holdsCommit(log: string): Promise<boolean> {
  const handle = await ifThere(open(log, 'r'));
  if (handle === undefined) return false;
  try {
    const start = await viewOf(handle, 0, HEADER_BYTES);
    const header = start.byteLength < HEADER_BYTES ? undefined : readHeader(start);
    if (header === undefined) return false;
    let { sum } = header;
    for await (const view of framesOf(handle, header.frameBytes)) {
      const frame = readFrame(header, view, sum);
      if (!frame.follows || frame.isCommit) return frame.follows;
      ({ sum } = frame);
    }
    return false;
  } finally {
    await handle.close();
  }
}

/** Reads the frames of a log: all of them, or the first ones. */
export async function* framesOf(
  handle: FileHandle,
  frameBytes: number,
  framesMax = Number.POSITIVE_INFINITY,
): AsyncGenerator<DataView> {
  for (let first = 0; ; first += STEP_FRAMES) {
    const length = Math.min(STEP_FRAMES, framesMax - first) * frameBytes;
    const step = await viewOf(handle, HEADER_BYTES + first * frameBytes, length);
    const frames = Math.floor(step.byteLength / frameBytes);
    for (let frame = 0; frame < frames; frame += 1) {
      yield new DataView(step.buffer, step.byteOffset + frame * frameBytes, frameBytes);
    }
    if (frames < STEP_FRAMES) return;
  }
}

/** Reads `length` bytes of a file, or fewer at its end. */
export async function viewOf(handle: FileHandle, at: number, length: number): Promise<DataView> {
  const bytes = new Uint8Array(length);
  let filled = 0;
  while (filled < length) {
    const { bytesRead } = await handle.read(bytes, filled, length - filled, at + filled);
    if (bytesRead === 0) break;
    filled += bytesRead;
  }
  return new DataView(bytes.buffer, 0, filled);
}

/*
 * The format of SQLite's write-ahead log (https://sqlite.org/fileformat2.html#walformat): a header, then frames of
 * one page each. The checksum of a frame continues that of the frame before it.
 */

export const HEADER_BYTES = 32;
export const FRAME_HEADER_BYTES = 24;
/** The place of both salts in the header. */
export const SALT = { at: 16, bytes: 8 };
const MAGIC = 0x377f0682;

/** The running checksum of a log. */
export type Sum = readonly [number, number];

export interface LogHeader {
  readonly frameBytes: number;
  readonly littleEndian: boolean;
  readonly salts: readonly [number, number];
  readonly sum: Sum;
}

export interface Frame {
  /** The number of its page, from 1. */
  readonly page: number;
  /** Whether it ends a transaction. */
  readonly isCommit: boolean;
  readonly sum: Sum;
  /** Whether it is complete, and continues the frame before it. */
  readonly follows: boolean;
}

/** Reads the header of a log. Undefined if its checksum is wrong. SQLite itself checks the version. */
export function readHeader(header: DataView): LogHeader | undefined {
  const magic = header.getUint32(0);
  const littleEndian = magic === MAGIC;
  if (!littleEndian && magic !== MAGIC + 1) return undefined;
  const stored = sumAt(header, 24);
  if (!sameSum(stored, sumOf(header, 0, 24, [0, 0], littleEndian))) return undefined;
  const frameBytes = FRAME_HEADER_BYTES + header.getUint32(8);
  return { frameBytes, littleEndian, salts: [header.getUint32(16), header.getUint32(20)], sum: stored };
}

/** Reconstructs a torn header from the first frame, which repeats the salts. */
export function headerBefore(frame: DataView, header: DataView, pageBytes: number): Omit<LogHeader, 'sum'> {
  return {
    frameBytes: FRAME_HEADER_BYTES + pageBytes,
    littleEndian: header.getUint32(0) !== MAGIC + 1,
    salts: [frame.getUint32(8), frame.getUint32(12)],
  };
}

/**
 * Reads a frame.
 * @param previous the checksum of the frame before it, or of the header.
 */
export function readFrame(
  { frameBytes, littleEndian, salts }: Omit<LogHeader, 'sum'>,
  frame: DataView,
  previous: Sum,
): Frame {
  const sum = sumAt(frame, 16);
  const isOurs = frame.getUint32(8) === salts[0] && frame.getUint32(12) === salts[1];
  const ofHeader = sumOf(frame, 0, 8, previous, littleEndian);
  const follows = isOurs && sameSum(sum, sumOf(frame, FRAME_HEADER_BYTES, frameBytes, ofHeader, littleEndian));
  return { page: frame.getUint32(0), isCommit: isOurs && frame.getUint32(4) !== 0, sum, follows };
}

function sumAt(bytes: DataView, at: number): Sum {
  return [bytes.getUint32(at), bytes.getUint32(at + 4)];
}

function sameSum(a: Sum, b: Sum): boolean {
  return a[0] === b[0] && a[1] === b[1];
}

function sumOf(bytes: DataView, from: number, to: number, [first, second]: Sum, littleEndian: boolean): Sum {
  let a = first;
  let b = second;
  for (let at = from; at < to; at += 8) {
    a = (a + bytes.getUint32(at, littleEndian) + b) >>> 0;
    b = (b + bytes.getUint32(at + 4, littleEndian) + a) >>> 0;
  }
  return [a, b];
}
