import { createReadStream } from 'node:fs';
import { stat } from 'node:fs/promises';
import { arch, availableParallelism, freemem, release, totalmem, type } from 'node:os';
import type { NatsConnection } from 'nats';
import { BadInputError } from '../contract/errors.ts';
import { factsOf } from '../store/verify.ts';
import { VERSION } from '../version.ts';
import { byteLines } from './byte-lines.ts';
import { connectClient } from './connect/connection.ts';
import { sentenceOf } from './failure.ts';
import { type ServiceFlags, STATUS_TIMEOUT_MS } from './options.ts';
import { gatherStatus } from './status/gather.ts';
import { answersOf, reportOf } from './status/report.ts';

const LINES_MAX = 1_000;
/** The part at the end of a long log that is read for these lines. */
const BYTES_MAX = 4_194_304;
/** The fields of a line without values or names of registers. */
const FIELDS = ['time', 'level', 'member', 'state', 'peer', 'incarnation', 'silentMs', 'refusal', 'code', 'times'];

type LogRecord = Readonly<Record<string, unknown>>;

/**
 * Reads the last lines of a member's log, without the names of registers. Lines that are not JSON are left out.
 * @param path a file; `-` for standard input.
 * @throws BadInputError if no line is JSON.
 */
export async function lastLines(path: string): Promise<readonly LogRecord[]> {
  const input =
    path === '-' ? process.stdin : createReadStream(path, { start: Math.max(0, (await stat(path)).size - BYTES_MAX) });
  const lines: LogRecord[] = [];
  for await (const bytes of byteLines(input, BYTES_MAX)) {
    const line = lineOf(bytes.toString());
    if (line === undefined) continue;
    lines.push(line);
    if (lines.length > LINES_MAX) lines.shift();
  }
  if (lines.length > 0) return lines;
  throw new BadInputError('The log has no lines in JSON. Members log in JSON unless they run in a terminal.');
}

function lineOf(text: string): LogRecord | undefined {
  try {
    const { msg, ...fields } = JSON.parse(text) as Record<string, unknown>;
    if (typeof msg !== 'string') return undefined;
    const kept = FIELDS.flatMap((name) => (fields[name] === undefined ? [] : [[name, fields[name]]]));
    return { ...Object.fromEntries(kept), msg: withoutNames(msg) };
  } catch {
    return undefined;
  }
}

/** The words before the name of a register in messages of a member. "The register keeps it" has no name. */
const NAMED = /\b(register|about|counted for) (?!keeps\b)[\w=/.-]+/gi;

/**
 * Replaces the names of registers in a sentence, and other parts that may reveal too much: subjects, paths and
 * addresses.
 */
export function withoutNames(sentence: string): string {
  return sentence.replace(NAMED, '$1 …').replace(/\S+/g, (word) => (isForeign(word) ? '…' : word));
}

function isForeign(word: string): boolean {
  const core = word.replace(/^\W+|\W+$/g, '');
  return /[@/=.]/.test(core) && !/^[\d.]+$/.test(core);
}

export interface BundleFlags extends ServiceFlags {
  readonly data?: string;
  readonly log?: string;
}

/**
 * Collects diagnostics: no values, names of registers or secrets. If a part is not available, the result has the
 * reason.
 */
export async function collect(flags: BundleFlags): Promise<object> {
  const { data, log } = flags;
  return {
    made: new Date().toISOString(),
    stele: VERSION,
    node: process.version,
    system: `${type()} ${release()} ${arch()}`,
    processors: availableParallelism(),
    memory: { bytes: totalmem(), freeBytes: freemem() },
    ...(await found('nats', () => ofCluster(flags))),
    ...(data === undefined ? {} : await found('store', async () => ({ store: await factsOf(data) }))),
    ...(log === undefined ? {} : await found('log', async () => ({ log: await lastLines(log) }))),
  };
}

async function ofCluster(flags: BundleFlags): Promise<object> {
  const connection = await connectClient(flags, 'stele report');
  try {
    const { version, max_payload: maxPayload, jetstream = false } = connection.info ?? {};
    return {
      nats: { version, maxPayload, jetstream },
      ...(await found('members', () => ofMembers(connection, flags))),
    };
  } finally {
    await connection.close();
  }
}

async function ofMembers(connection: NatsConnection, flags: BundleFlags): Promise<object> {
  const members = await gatherStatus(connection, STATUS_TIMEOUT_MS, flags);
  return { ...(await found('status', async () => ({ status: reportOf(answersOf(members, flags.prefix)) }))), members };
}

/** Returns the parts that were found, or the reason why there are none. */
async function found(part: string, look: () => Promise<object>): Promise<object> {
  try {
    return await look();
  } catch (error) {
    return { [part]: { problem: withoutNames(sentenceOf(error)) } };
  }
}
