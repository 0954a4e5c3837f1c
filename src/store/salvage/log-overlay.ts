import { HEADER_BYTES, type LogHeader, readFrame, readHeader, type Sum } from '../wal/log-frames.ts';
import type { RawFile } from './raw-file.ts';

/** SQLite adds 1 to the first salt whenever it reuses a log. A frame that is further behind than this is damaged. */
const REUSES_MAX = 2 ** 24;

/** The pages that a write-ahead log puts in place of those of its file. */
export interface Overlay {
  /** For each page, the number of its latest frame, from 0. */
  readonly frames: ReadonlyMap<number, number>;
  /** The number of pages after the last commit. Undefined if the log has none, or is not sound. */
  readonly pages?: number | undefined;
  /**
   * Whether the log certainly has all of its commits. A start accepts a bad last transaction, because a power failure
   * leaves one and the peers notice a loss. Here there may be no peer to notice it.
   */
  readonly isSound: boolean;
}

export function overlayOf(log: RawFile | undefined, frameBytes: number): Overlay {
  if (log === undefined || log.size <= HEADER_BYTES) return { frames: new Map(), isSound: true };
  const start = log.read(0, HEADER_BYTES);
  const header = start && readHeader(viewOf(start));
  const committed = header?.frameBytes === frameBytes ? committedIn(log, header) : undefined;
  return committed ?? guessedIn(log, frameBytes, header?.salts);
}

/** Reads the commits of a log. Undefined unless its frames end with the file, or at those of its earlier use. */
function committedIn(log: RawFile, header: LogHeader): Overlay | undefined {
  const frames = new Map<number, number>();
  const begun: [page: number, frame: number][] = [];
  let pages: number | undefined;
  let sum: Sum | undefined = header.sum;
  for (const [number, view] of framesIn(log, header.frameBytes)) {
    if (view === undefined) return undefined;
    if (isOfEarlierUse(view, header)) {
      sum = undefined;
      continue;
    }
    const frame: ReturnType<typeof readFrame> | undefined = sum && readFrame(header, view, sum);
    if (!frame?.follows) return undefined;
    ({ sum } = frame);
    begun.push([frame.page, number]);
    if (!frame.isCommit) continue;
    for (const [page, latest] of begun.splice(0)) frames.set(page, latest);
    pages = view.getUint32(4);
  }
  return { frames, pages, isSound: true };
}

/** Both salts change with each use, so a single changed one is damage. So are zeros. */
function isOfEarlierUse(frame: DataView, { salts }: LogHeader): boolean {
  const reuses = (salts[0] - frame.getUint32(8)) >>> 0;
  return reuses > 0 && reuses < REUSES_MAX && ![0, salts[1]].includes(frame.getUint32(12));
}

/** Takes every frame that may be of the present use, whatever its checksum: each row has a checksum of its own. */
function guessedIn(log: RawFile, frameBytes: number, ofHeader: LogHeader['salts'] | undefined): Overlay {
  const frames = new Map<number, number>();
  let salts = ofHeader;
  for (const [number, view] of framesIn(log, frameBytes)) {
    if (view === undefined || view.getUint32(0) === 0) continue;
    salts ??= [view.getUint32(8), view.getUint32(12)];
    if (view.getUint32(8) === salts[0] || view.getUint32(12) === salts[1]) frames.set(view.getUint32(0), number);
  }
  return { frames, isSound: false };
}

/** Reads each frame with its number. One that is cut off or cannot be read is undefined. */
function* framesIn(log: RawFile, frameBytes: number): Generator<[number, DataView | undefined]> {
  for (let number = 0; HEADER_BYTES + number * frameBytes < log.size; number += 1) {
    const bytes = log.read(HEADER_BYTES + number * frameBytes, frameBytes);
    yield [number, bytes && viewOf(bytes)];
  }
}

function viewOf({ buffer, byteOffset, length }: Buffer): DataView {
  return new DataView(buffer, byteOffset, length);
}
