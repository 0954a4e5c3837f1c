import { createReadStream } from 'node:fs';
import { stat } from 'node:fs/promises';
import * as z from 'zod';
import { BadInputError } from '../../common/contract/errors.ts';
import { jsonIn } from '../../common/contract/json-bytes.ts';
import { problemWithMemberId } from '../../common/contract/names.ts';
import { RUNBOOK, runbookOf, type Topic } from '../../common/contract/runbook.ts';
import { byteLines } from '../admin/files/byte-lines.ts';
import { knownPhrasesOf } from './phrases.ts';

const LINES_MAX = 1_000;
/** The part at the end of a long log that is read for these lines. */
const BYTES_MAX = 4_194_304;

/** Makes a field optional, and leaves it out if it has another form: other programs may write to the same log. */
function ifValid<Schema extends z.ZodType>(schema: Schema) {
  return schema.optional().catch(undefined);
}

const TOPICS = Object.keys(RUNBOOK) as Topic[];
const MEMBER = z.string().refine((id) => problemWithMemberId(id) === undefined);

/** The harmless fields of a line. Parsing drops all others. */
const LINE = z.object({
  time: ifValid(z.iso.datetime()),
  level: ifValid(z.int()),
  member: ifValid(MEMBER),
  state: ifValid(z.enum(['joining', 'serving', 'draining', 'stopped', 'failed'])),
  peer: ifValid(MEMBER),
  incarnation: ifValid(z.int()),
  silentMs: ifValid(z.number()),
  refusal: ifValid(z.enum(TOPICS)),
  code: ifValid(z.string().regex(/^(?:STELE_[A-Z_]+|[A-Z]+_(?:VIOLATION|EXPIRED|TIMEOUT))$/)),
  runbook: ifValid(z.enum(TOPICS.map(runbookOf))),
  times: ifValid(z.int()),
  /** The place of a rule in the log of retirement. */
  entry: ifValid(z.int()),
  msg: z.string().transform(knownPhrasesOf),
});

type LogLine = z.infer<typeof LINE>;

/**
 * Reads the harmless parts of the last lines of a member's log. Lines that are not JSON are left out.
 * @param path a file; `-` for standard input.
 * @throws BadInputError if no line is JSON.
 */
export async function lastLines(path: string): Promise<readonly LogLine[]> {
  const input = path === '-' ? process.stdin : await endOf(path);
  const lines: LogLine[] = [];
  for await (const bytes of byteLines(input, BYTES_MAX)) {
    const line = LINE.safeParse(jsonIn(bytes)).data;
    if (line === undefined) continue;
    lines.push(line);
    if (lines.length > LINES_MAX) lines.shift();
  }
  if (lines.length > 0) return lines;
  throw new BadInputError('The log has no lines in JSON. Members log in JSON unless they run in a terminal.');
}

/** Opens the last part of a file, or all of a pipe, which cannot be read from a position. */
async function endOf(path: string): Promise<AsyncIterable<Uint8Array>> {
  const { size } = await stat(path);
  return createReadStream(path, size > BYTES_MAX ? { start: size - BYTES_MAX } : {});
}
