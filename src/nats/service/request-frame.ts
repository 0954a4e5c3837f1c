import { BadInputError } from '../../contract/errors.ts';
import {
  decodeEntries,
  encodeResults,
  type FrameEntry,
  type FrameResult,
  frameEntriesMax,
  resultsBytes,
} from '../../contract/frame.ts';
import type { ReadResult, WriteResult } from '../../contract/outcomes.ts';
import { type Ballot, formatBallot } from '../../protocol/ballot.ts';
import { type OnEntry, type Operations, refused } from './operations.ts';
import { problemOf, type SendReply, type ServiceReply } from './reply.ts';
import { type BytesMax, fittingReply } from './request-batch.ts';
import { bareReply } from './request-subject.ts';

/** Handles `register.batch.write.<scope>` with a frame. */
export function writeByFrame(operations: Operations, payload: Uint8Array, bytesMax: BytesMax, answer: SendReply): void {
  answerEach(payload, bytesMax, 'unknown', answer, (entries, done) => operations.writeEach(entries, done));
}

/** Handles `register.batch.read.<scope>` with a frame. */
export function readByFrame(operations: Operations, payload: Uint8Array, bytesMax: BytesMax, answer: SendReply): void {
  answerEach(payload, bytesMax, 'unavailable', answer, (entries, done) => operations.readEach(entries, done));
}

/**
 * Runs each entry, and answers when all are done.
 * @param ifNoRoom the outcome to report if NATS carries less than when the entries were started, as for the envelope.
 */
function answerEach(
  payload: Uint8Array,
  bytesMax: BytesMax,
  ifNoRoom: 'unknown' | 'unavailable',
  answer: SendReply,
  carryOut: (entries: readonly FrameEntry[], done: OnEntry) => void,
): void {
  const entries = entriesOf(payload, bytesMax(), answer);
  if (entries === undefined) return;
  const results: (FrameResult | undefined)[] = new Array(entries.length).fill(undefined);
  const ballots = new BallotTexts();
  let left = entries.length;
  const reply = () => fittingReply((room) => replyOf(results as FrameResult[], room), ifNoRoom, bytesMax());
  if (left === 0) answer(reply, []);
  carryOut(entries, (index, result, opId) => {
    if (results[index] !== undefined) return;
    results[index] = frameResultOf(result, opId, entries[index]?.opId, ballots);
    left -= 1;
    if (left === 0) answer(reply, results as FrameResult[]);
  });
}

/** Returns the entries of a valid request. Refuses any other, with the reason. */
function entriesOf(payload: Uint8Array, bytesMax: number, answer: SendReply): readonly FrameEntry[] | undefined {
  const refuse = (code: number, why: string) => {
    const refusal = refused(code, why);
    answer(() => bareReply(refusal, undefined), [refusal]);
  };
  try {
    // The values are views of the frame, and the payload is a view of everything that arrived with it. A copy frees
    // that.
    const entries = decodeEntries(new Uint8Array(payload));
    const fitting = frameEntriesMax(bytesMax);
    if (entries.length <= fitting) return entries;
    refuse(
      413,
      `The outcomes of ${entries.length} entries might not fit in one reply. Nothing was started. Send them in parts of ${fitting} or fewer, or raise max_payload of the NATS servers, which is ${bytesMax}.`,
    );
  } catch (error) {
    if (!(error instanceof BadInputError)) throw error;
    refuse(400, `${error.message} Nothing was started.`);
  }
  return undefined;
}

const NOTHING = new Uint8Array(0);

/**
 * Returns the result of an entry.
 * @param given the operation id in the entry.
 */
function frameResultOf(
  result: WriteResult | ReadResult,
  opId: string | undefined,
  given: string | undefined,
  ballots: BallotTexts,
): FrameResult {
  const { outcome } = result;
  const problem = problemOf(result, opId);
  const code = problem?.code ?? 0;
  if (!('decision' in result)) return { outcome, code, ballot: '', winner: '', body: bytesOf(problem?.error) };
  const { ballot, proposal } = result.decision;
  return {
    outcome,
    code,
    ballot: ballots.textOf(ballot),
    winner: proposal.opId === given ? '' : proposal.opId,
    body: outcome === 'won' ? NOTHING : proposal.value,
  };
}

function bytesOf(sentence: string | undefined): Uint8Array {
  return sentence === undefined ? NOTHING : Buffer.from(sentence);
}

/** Formats ballots. Entries that are written together mostly have the same one. */
class BallotTexts {
  #ballot: Ballot | undefined;
  #text = '';

  textOf(ballot: Ballot): string {
    if (ballot !== this.#ballot) this.#text = formatBallot(ballot);
    this.#ballot = ballot;
    return this.#text;
  }
}

/**
 * Builds the reply, and leaves out bodies that do not fit. Returns undefined if it does not fit without any.
 */
function replyOf(results: readonly FrameResult[], bytesMax: number): ServiceReply | undefined {
  if (resultsBytes(results) <= bytesMax) return { payload: encodeResults(results) };
  const bare = results.map(withoutBody);
  let room = bytesMax - resultsBytes(bare);
  if (room < 0) return undefined;
  const fitting = results.map((result, index) => {
    if (result.body.length > room) return bare[index] ?? result;
    room -= result.body.length;
    return result;
  });
  return { payload: encodeResults(fitting) };
}

function withoutBody(result: FrameResult): FrameResult {
  const isValue = result.outcome === 'lost' || result.outcome === 'decided';
  return { ...result, body: NOTHING, code: isValue ? 413 : result.code };
}
