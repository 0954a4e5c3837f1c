import { createHash } from 'node:crypto';
import { type FileHandle, open } from 'node:fs/promises';
import * as z from 'zod';
import { BadInputError } from '../../../common/contract/errors.ts';
import { decodePulled, encodePulled, type Pulled } from '../../../common/formats/journal.ts';
import { isOfSystem } from '../../../protocol/register.ts';
import type { Guard } from '../../../store/restore.ts';
import { systemReason } from '../files/system-reason.ts';
import { type Tell, writeWhole } from '../files/whole-file.ts';
import { EntriesOfBackup } from './backup-pages.ts';

/*
 * A backup is a copy of the journal of one member: a first line, then the pages as the member sent them, each after
 * its length in 4 bytes. A length of 0 ends them, and a summary in JSON follows. A file without its summary is
 * incomplete. Format 2 is format 1 with rules of retirement, which a reader must not overlook.
 */
export const BACKUP_FORMAT = 'stele backup ';
const FIRST_LINE = Buffer.from(`${BACKUP_FORMAT}1\n`);
const FIRST_LINE_WITH_RULES = Buffer.from(`${BACKUP_FORMAT}2\n`);
const LENGTH_BYTES = 4;
/** The most that NATS carries in one message, 64 MiB. */
const PAGE_BYTES_MAX = 67_108_864;
/** An upper bound for a summary. */
const SUMMARY_BYTES_MAX = 4_096;

const SUMMARY = z.object({
  cluster: z.string(),
  member: z.string(),
  /** The last commit in the backup. */
  commits: z.int().nonnegative(),
  /** The number of states of clients' registers. A register that was saved several times may have several equal ones. */
  states: z.int().nonnegative(),
  /** The SHA-256 of all pages, in hex. */
  sha256: z.string().regex(/^[0-9a-f]{64}$/),
});

export type Summary = z.infer<typeof SUMMARY>;

/**
 * Writes a backup, whole or not at all. The file is on disk once this resolves.
 * @param onPage called after each page, with the states so far.
 * @throws as `writeWhole`.
 */
export async function writeBackup(
  path: string,
  pages: AsyncIterable<Pulled>,
  onPage: (page: Pulled, states: number) => void,
  guard?: Guard,
  tell?: Tell,
): Promise<Summary> {
  const write = async (file: FileHandle) => {
    const hash = createHash('sha256');
    const entries = new EntriesOfBackup();
    let last: Pulled | undefined;
    let states = 0;
    // Unlike `write`, this continues until all bytes are written.
    const add = (bytes: Uint8Array) => file.appendFile(bytes);
    await add(FIRST_LINE);
    for await (const page of pages) {
      const bytes = encodePulled(page);
      await add(lengthOf(bytes));
      await add(bytes);
      hash.update(bytes);
      entries.add(page);
      states += statesIn(page);
      last = page;
      onPage(page, states);
    }
    if (last === undefined) throw new BadInputError('The journal had no pages, so there is no backup.');
    const { cluster, member } = last.sender;
    const summary = { cluster, member, commits: last.next.commit, states, sha256: hash.digest('hex') };
    await add(lengthOf(new Uint8Array(0)));
    await add(Buffer.from(JSON.stringify(summary)));
    if (entries.hasAny) await file.write(FIRST_LINE_WITH_RULES, 0, FIRST_LINE.length, 0);
    return summary;
  };
  return await writeWhole(path, write, guard, tell);
}

/**
 * Reads a backup, and verifies every byte of it.
 * @returns the summary, after the last page.
 * @throws BadInputError if the file is not a backup, or is incomplete or damaged.
 */
export async function* readBackup(path: string): AsyncGenerator<Pulled, Summary> {
  const refuse = (error: unknown): never => {
    throw new BadInputError(`${path} cannot be opened: ${systemReason(error)}. Nothing was changed.`, error);
  };
  const file = await open(path, 'r').catch(refuse);
  try {
    const firstLine = await read(file, FIRST_LINE.length).catch(refuse);
    assertFormat(path, firstLine);
    const entries = new EntriesOfBackup();
    const hash = createHash('sha256');
    let states = 0;
    for (;;) {
      const length = await read(file, LENGTH_BYTES);
      if (length.length < LENGTH_BYTES) throw incomplete(path);
      const bytesMax = length.readUInt32BE();
      if (bytesMax === 0) break;
      if (bytesMax > PAGE_BYTES_MAX) throw damaged(path);
      const bytes = await read(file, bytesMax);
      if (bytes.length < bytesMax) throw incomplete(path);
      const page = pageOf(path, bytes);
      hash.update(bytes);
      entries.add(page);
      states += statesIn(page);
      yield page;
    }
    const summary = parseSummary(path, await read(file, SUMMARY_BYTES_MAX));
    if (summary.sha256 !== hash.digest('hex') || summary.states !== states) throw damaged(path);
    if (entries.held < entries.needed) throw withoutRules(path);
    if (entries.hasAny !== firstLine.equals(FIRST_LINE_WITH_RULES)) throw damaged(path);
    return summary;
  } finally {
    await file.close();
  }
}

/**
 * Verifies every byte of a backup.
 * @throws BadInputError if the file is not a backup, or is incomplete or damaged.
 */
export async function summaryOf(path: string, onPage: (page: Pulled) => void = () => undefined): Promise<Summary> {
  const pages = readBackup(path);
  for (;;) {
    const { done, value } = await pages.next();
    if (done) return value;
    onPage(value);
  }
}

/** Counts the states of clients' registers in a page. */
export function statesIn({ registers }: Pulled): number {
  return registers.filter(({ name }) => !isOfSystem(name)).length;
}

function lengthOf({ length }: Uint8Array): Buffer {
  const bytes = Buffer.alloc(LENGTH_BYTES);
  bytes.writeUInt32BE(length);
  return bytes;
}

const ANY_FIRST_LINE = new RegExp(`^${BACKUP_FORMAT}\\d[\\d\\n]`);

/**
 * Checks the first line of a backup.
 * @throws BadInputError for a file of another format.
 */
function assertFormat(path: string, begin: Buffer): void {
  if (begin.equals(FIRST_LINE) || begin.equals(FIRST_LINE_WITH_RULES)) return;
  if (!ANY_FIRST_LINE.test(begin.toString('latin1'))) {
    throw new BadInputError(
      `${path} is not a backup: it lacks the first line of one. If it is compressed, unpack it; if it was copied as text, copy the original as binary. An export needs \`stele import\`, and a store \`stele members rewrite\`.`,
    );
  }
  throw new BadInputError(
    `The backup ${path} has a format that this release of stele does not support. Nothing was changed. Use the release that made it, or a later one.`,
  );
}

/** Reads the next bytes, or fewer at the end of the file. */
async function read(file: FileHandle, length: number): Promise<Buffer> {
  const bytes = Buffer.alloc(length);
  let at = 0;
  while (at < length) {
    const { bytesRead } = await file.read(bytes, at, length - at);
    if (bytesRead === 0) break;
    at += bytesRead;
  }
  return bytes.subarray(0, at);
}

function pageOf(path: string, bytes: Uint8Array): Pulled {
  try {
    return decodePulled(bytes);
  } catch (error) {
    throw damaged(path, error);
  }
}

function parseSummary(path: string, json: Buffer): Summary {
  if (json.length === 0) throw incomplete(path);
  try {
    return SUMMARY.parse(JSON.parse(json.toString()));
  } catch (error) {
    throw damaged(path, error);
  }
}

function damaged(path: string, cause?: unknown): BadInputError {
  return new BadInputError(
    `The backup ${path} is damaged. Nothing was changed. Use another copy of it, or make a new one.`,
    cause,
  );
}

function withoutRules(path: string): BadInputError {
  return new BadInputError(
    `The backup ${path} leaves retired registers out, but lacks the rules that retire them, so their names could be won again. Nothing was changed. Make a new one.`,
  );
}

function incomplete(path: string): BadInputError {
  return new BadInputError(
    `The backup ${path} is incomplete: it was cut off when it was made or copied. Nothing was changed. Make a new one.`,
  );
}
