import { fstatSync, ftruncateSync } from 'node:fs';
import { type FileHandle, open, realpath, rm } from 'node:fs/promises';
import { BadInputError } from '../common/contract/errors.ts';
import { exists, sync } from '../store/files.ts';
import { type JobLock, lockForJob } from '../store/lock/job-lock.ts';
import { readLines } from './admin/export/lines.ts';
import { LINE_BYTES_MAX, parseLine } from './admin/export/parse-line.ts';
import { Written } from './admin/export/written.ts';
import { diskFailure } from './admin/files/disk-failure.ts';
import { systemReason } from './admin/files/system-reason.ts';
import { giveName, syncNameIfPossible } from './admin/files/whole-file.ts';
import { say, writeAll, writeOut } from './output.ts';

/** The beginnings of the lines that an export writes. */
const LINE_STARTS = ['{"register":', '{"retire":'];

/**
 * Reads what a file has, and removes an incomplete last line.
 * @throws BadInputError if the file has anything but lines of an export, or another export is writing it. It is
 * left unchanged.
 */
async function writtenIn(file: FileHandle, path: string): Promise<Written> {
  const wholeBytes = await endOfLastLine(file);
  const { size } = await file.stat();
  const rest = Buffer.alloc(Math.min(size - wholeBytes, LINE_BYTES_MAX + 1));
  await file.read(rest, 0, rest.length, wholeBytes);
  // Some editors remove the last line end.
  const last = parseLine(rest);
  if (
    typeof last === 'string' &&
    !LINE_STARTS.some((start) => start.startsWith(rest.toString('latin1', 0, start.length)))
  ) {
    throw new BadInputError(`${path} does not end with a register, so nothing was written to it.`);
  }
  const written = new Written();
  for await (const line of readLines(path, 'The file was not changed.', wholeBytes)) written.add(line);
  if (typeof last === 'object') {
    written.add(last);
    addLines(file, path, '\n');
  } else await file.truncate(wholeBytes);
  return written;
}

/** Finds the end of the last complete line, from the end of the file. */
async function endOfLastLine(file: FileHandle): Promise<number> {
  const chunk = Buffer.alloc(65_536);
  for (let end = (await file.stat()).size; end > 0;) {
    const start = Math.max(0, end - chunk.length);
    const { bytesRead } = await file.read(chunk, 0, end - start, start);
    const at = chunk.subarray(0, bytesRead).lastIndexOf('\n');
    if (at !== -1) return start + at + 1;
    end = start;
  }
  return 0;
}

/**
 * Appends lines to a file, all or none. It is synchronous, so no signal can interrupt it.
 * @throws StoreFailedError if the disk is full, or fails.
 */
function addLines({ fd }: FileHandle, path: string, lines: string): void {
  const { size } = fstatSync(fd);
  try {
    writeAll(fd, Buffer.from(lines));
  } catch (error) {
    ftruncateSync(fd, size);
    throw diskFailure(path, error, 'It has the registers found before.');
  }
}

/** Puts a complete export on the disk, under its final name. */
async function save(handle: FileHandle, path: string, file: string): Promise<void> {
  try {
    await sync(handle);
    if (path !== file) {
      await giveName(path, file);
      await rm(path, { force: true });
    }
    // A later export would continue a draft that a power cut brings back. An earlier one may have died before this sync.
    await syncNameIfPossible(await realpath(file).catch(() => file), say);
  } catch (error) {
    throw diskFailure(file, error, 'It may be missing or incomplete.');
  }
}

/** The output of an export. */
export interface Output {
  readonly written: Written;
  /** The message after an interruption. */
  readonly ifInterrupted: string;
  write(lines: string): Promise<void>;
  /** Takes back the lines of this export, if the output is a file. */
  undo(): Promise<void>;
  /** Marks the output as complete. */
  finish(): Promise<void>;
  close(): Promise<void>;
}

const STANDARD_OUTPUT: Omit<Output, 'written'> = {
  ifInterrupted: 'The output is incomplete.',
  write: writeOut,
  undo: async () => undefined,
  finish: async () => undefined,
  close: async () => undefined,
};

/**
 * Opens a file to continue an earlier export; standard output by default. A new file has `.part` after its name until
 * it is complete, and a later export continues it. An incomplete last line is removed.
 * @throws BadInputError if the file has anything but lines of an export. It is left unchanged.
 */
export async function openOutput(file: string | undefined): Promise<Output> {
  if (file === undefined) return { ...STANDARD_OUTPUT, written: new Written() };
  const isNew = !(await exists(file));
  const path = isNew ? `${file}.part` : file;
  const handle = await open(path, 'a+', 0o600).catch((error: unknown) => {
    throw new BadInputError(`${file} cannot be written: ${systemReason(error)}.`, error);
  });
  let lock: JobLock | undefined;
  try {
    const isStream = !(await handle.stat()).isFile();
    lock = isStream ? undefined : await lockForJob(path);
    if (!isStream && lock === undefined) {
      throw new BadInputError(
        `Another stele export is writing ${path}. Nothing was changed. Wait for it, or choose another name.`,
      );
    }
    const written = isStream ? new Written() : await writtenIn(handle, path);
    const { size } = await handle.stat();
    return {
      written,
      ifInterrupted: `${path} has the registers found so far. Run the same command again to continue.`,
      write: async (lines) => (isStream ? await handle.appendFile(lines) : addLines(handle, path, lines)),
      async undo() {
        if (!isStream) await handle.truncate(size);
      },
      async finish() {
        if (!isStream) await save(handle, path, file);
      },
      async close() {
        const isEmpty = isNew && (await handle.stat()).size === 0;
        await handle.close();
        if (isEmpty) await rm(path, { force: true });
        await lock?.release();
      },
    };
  } catch (error) {
    await handle.close();
    await lock?.release();
    throw error;
  }
}
