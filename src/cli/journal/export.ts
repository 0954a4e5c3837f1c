import { fstatSync, ftruncateSync } from 'node:fs';
import { type FileHandle, open, rm } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import type { NatsConnection } from 'nats';
import type { Registers } from '../../client/index.ts';
import { BadInputError, UnavailableError } from '../../contract/errors.ts';
import type { ServiceStatus } from '../../contract/status.ts';
import { subjectsOf } from '../../contract/subjects.ts';
import type { Target } from '../../follow/copy.ts';
import { Follower } from '../../follow/follower.ts';
import { countsIn, type Source } from '../../follow/source.ts';
import { majority } from '../../protocol/quorum.ts';
import { exists, sync } from '../../store/files.ts';
import { diskFailure } from '../disk-failure.ts';
import { systemReason } from '../failure.ts';
import { writeAll, writeOut } from '../output.ts';
import { isServingMember, votersAmong } from '../status/report.ts';
import { giveName } from '../whole-file.ts';
import { readLines } from './lines.ts';
import { type ExportedRegister, LINE_BYTES_MAX, parseLine } from './parse-line.ts';
import { memberSource } from './pull.ts';

/** The beginning of each line that an export writes. */
const LINE_START = '{"register":';

/**
 * Reads the names of the registers in a file, and removes an incomplete last line.
 * @throws BadInputError if the file has anything but lines of an export. It is left unchanged.
 */
async function registersIn(file: FileHandle, path: string): Promise<ReadonlySet<string>> {
  const wholeBytes = await endOfLastLine(file);
  const { size } = await file.stat();
  const rest = Buffer.alloc(Math.min(size - wholeBytes, LINE_BYTES_MAX + 1));
  await file.read(rest, 0, rest.length, wholeBytes);
  // Some editors remove the last line end.
  const last = parseLine(rest);
  if (typeof last === 'string' && !LINE_START.startsWith(rest.toString('latin1', 0, LINE_START.length))) {
    throw new BadInputError(`${path} does not end with a register, so nothing was written to it.`);
  }
  const names = new Set<string>();
  for await (const { name } of readLines(path, 'The file was not changed.', wholeBytes)) names.add(name);
  if (typeof last === 'object') {
    names.add(last.name);
    addLines(file, path, '\n');
  } else await file.truncate(wholeBytes);
  return names;
}

/** Finds the end of the last complete line, from the end of the file. */
async function endOfLastLine(file: FileHandle): Promise<number> {
  const chunk = Buffer.alloc(65_536);
  for (let end = (await file.stat()).size; end > 0; ) {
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

/** The output of an export. */
export interface Output {
  /** The message after an interruption. */
  readonly ifInterrupted: string;
  /** Returns whether an earlier export has written this register. */
  has(name: string): boolean;
  write(lines: string): Promise<void>;
  /** Marks the output as complete. */
  finish(): Promise<void>;
  close(): Promise<void>;
}

const STANDARD_OUTPUT: Output = {
  ifInterrupted: 'The output is incomplete.',
  has: () => false,
  write: writeOut,
  finish: async () => undefined,
  close: async () => undefined,
};

/**
 * Opens a file to continue an earlier export; standard output by default. A new file has `.part` after its name until
 * it is complete, and a later export continues it. An incomplete last line is removed.
 * @throws BadInputError if the file has anything but lines of an export. It is left unchanged.
 */
export async function openOutput(file: string | undefined): Promise<Output> {
  if (file === undefined) return STANDARD_OUTPUT;
  const isNew = !(await exists(file));
  const path = isNew ? `${file}.part` : file;
  const handle = await open(path, 'a+', 0o600).catch((error: unknown) => {
    throw new BadInputError(`${file} cannot be written: ${systemReason(error)}.`, error);
  });
  try {
    const isStream = !(await handle.stat()).isFile();
    const names = isStream ? new Set<string>() : await registersIn(handle, path);
    return {
      ifInterrupted: `${path} has the registers found so far. Run the same command again to continue.`,
      has: (name) => names.has(name),
      write: async (lines) => (isStream ? await handle.appendFile(lines) : addLines(handle, path, lines)),
      async finish() {
        if (!isNew) return;
        await sync(handle);
        await giveName(path, file);
        await rm(path, { force: true });
      },
      async close() {
        const isEmpty = isNew && (await handle.stat()).size === 0;
        await handle.close();
        if (isEmpty) await rm(path, { force: true });
      },
    };
  } catch (error) {
    await handle.close();
    throw error;
  }
}

export interface Cluster {
  readonly connection: NatsConnection;
  readonly registers: Registers;
  /** Asks for the status of all members. */
  readonly statuses: () => Promise<readonly ServiceStatus[]>;
}

/**
 * Copies all decided registers in the journals of a majority: at least one member of any majority has accepted each
 * decision. Registers that none of them knows to be decided are read, as by a client.
 * @param onProgress receives the part of the journals that was pulled, from 0 to 1.
 * @throws UnavailableError if fewer than a majority send their journals, or a register cannot be read.
 */
export async function copyDecided(
  cluster: Cluster,
  isWanted: (name: string) => boolean,
  write: (registers: readonly ExportedRegister[]) => Promise<void>,
  onProgress: (share: number) => void,
): Promise<void> {
  const found = new Set<string>();
  const lacking = (names: readonly string[]) => names.filter((name) => !found.has(name) && isWanted(name));
  const take: Target['take'] = (decides) => {
    for (const { name } of decides) found.add(name);
    return write(
      decides.map(({ name, decision: { proposal } }) => ({ name, bytes: proposal.value, opId: proposal.opId })),
    );
  };
  const open = await followMajority(cluster, { lacking, take }, onProgress);
  for await (const read of cluster.registers.readMany(lacking(open))) {
    if (read.outcome === 'failed') throw read.error;
    if (read.outcome === 'decided') await write([{ name: read.name, bytes: read.bytes, opId: read.winner }]);
  }
}

/**
 * Follows the journals of a majority, one after the other. If a member fails, another one is used.
 * @returns the registers that were open in one of them.
 */
async function followMajority(
  cluster: Cluster,
  target: Target,
  onProgress: (share: number) => void,
): Promise<readonly string[]> {
  const open = new Set<string>();
  const { sources, needed } = await journalsOfVoters(cluster);
  let pulled = 0;
  let failure: unknown;
  for (const source of sources) {
    const follower = new Follower(source, { target, withProposals: true });
    try {
      for await (const { next, sender } of follower.pages()) {
        onProgress((pulled + Math.min(1, next.commit / sender.commits)) / needed);
      }
      for (const name of follower.open) open.add(name);
      pulled += 1;
      if (pulled === needed) return [...open];
    } catch (error) {
      if (!(error instanceof UnavailableError)) throw error;
      failure = error;
    }
  }
  const what = `The journals of ${needed} members are needed, but only ${pulled} could be read, so registers may be missing. See \`stele status\`, and run the same command again.`;
  throw new UnavailableError(what, failure);
}

/** The number of times that the members are asked while they change, and the pause between two. */
const LOOKS = 10;
const LOOK_DELAY_MS = 300;

/**
 * Finds the journals that count: those of an epoch that has not ended.
 * @throws UnavailableError if the members keep changing.
 */
async function journalsOfVoters({ connection, statuses }: Cluster): Promise<{ sources: Source[]; needed: number }> {
  for (let look = 1; ; look += 1) {
    const answers = await statuses();
    const { serving, size } = votersAmong(answers);
    const needed = majority(size);
    const sources: Source[] = [];
    let isChanging = serving.length < answers.filter(isServingMember).length;
    for (const voter of serving) {
      const source = memberSource(connection, subjectsOf(voter.prefix), voter);
      const counts = await countsIn(voter.epoch, source).catch(unlessUnavailable);
      if (counts) sources.push(source);
      isChanging ||= counts === false;
    }
    if (sources.length >= needed || !isChanging) return { sources, needed };
    if (look === LOOKS) {
      throw new UnavailableError(
        'The members are changing, and too few of the new ones answer, so registers may be missing. See `stele status`, and run the same command again.',
      );
    }
    await sleep(LOOK_DELAY_MS);
  }
}

function unlessUnavailable(error: unknown): undefined {
  if (!(error instanceof UnavailableError)) throw error;
}
