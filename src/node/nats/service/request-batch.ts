import { BadInputError, RefusedError } from '../../../common/contract/errors.ts';
import {
  decodeEntries,
  type FrameEntry,
  type FrameResult,
  frameEntriesMax,
  frameVersionOf,
} from '../../../common/contract/frame.ts';
import { OP_ID_LENGTH_MAX } from '../../../common/contract/names.ts';
import { refused } from '../../../common/contract/outcomes.ts';
import { keptBytes } from '../../../common/kept-bytes.ts';
import {
  BallotTexts,
  type BytesMax,
  bodyBytesMax,
  type EntryResult,
  envelopeReply,
  fittingReply,
  frameReply,
  frameResultOf,
  leastReplyBytes,
  wholeReply,
} from './batch-reply.ts';
import {
  type Entry,
  type Envelope,
  fieldIn,
  fieldsOf,
  parseEnvelope,
  valueTextOf,
  writeRequestOf,
} from './envelope.ts';
import type { OnEntry, Operations } from './operations.ts';
import { bareReply, type SendReply } from './reply.ts';
import { answerList, listBodyIn } from './request-list.ts';

/** Handles `register.batch.write.<scope>`, whose body is a frame or an envelope. */
export function writeByBatch(operations: Operations, payload: Uint8Array, bytesMax: BytesMax, answer: SendReply): void {
  if (frameVersionOf(payload) === undefined) writeByEnvelope(operations, payload, bytesMax, answer);
  else answerFrame(payload, bytesMax, 'unknown', answer, (entries, done) => operations.writeEach(entries, done));
}

/** Handles `register.batch.read.<scope>`, whose body is a frame or an envelope. */
export function readByBatch(operations: Operations, payload: Uint8Array, bytesMax: BytesMax, answer: SendReply): void {
  if (frameVersionOf(payload) === undefined) readByEnvelope(operations, payload, bytesMax, answer);
  else answerFrame(payload, bytesMax, 'unavailable', answer, (entries, done) => operations.readEach(entries, done));
}

/** Handles `register.write`. Each entry is an operation of its own, and a refused one does not affect the others. */
export function writeByEnvelope(
  operations: Operations,
  payload: Uint8Array,
  bytesMax: BytesMax,
  answer: SendReply,
): void {
  answerEnvelope(payload, bytesMax, 'unknown', answer, (entry, settle) => {
    const request = writeRequestOf(entry);
    const text = valueTextOf(entry);
    const sent = text === undefined ? undefined : { bytes: request.value, text };
    operations.write(request, (result, opId) => settle({ register: request.name, result, opId, sent }));
  });
}

/** Handles `register.read`, which may ask for a page of a list instead of registers by name. */
export function readByEnvelope(
  operations: Operations,
  payload: Uint8Array,
  bytesMax: BytesMax,
  answer: SendReply,
): void {
  const listBody = listBodyIn(payload);
  if (listBody !== undefined) {
    void answerList(operations, listBody, bytesMax, answer);
    return;
  }
  answerEnvelope(payload, bytesMax, 'unavailable', answer, (entry, settle) => {
    const { register } = fieldsOf(entry, 'read');
    operations.read(register, (result) => settle({ register, result, opId: undefined, sent: undefined }));
  });
}

/**
 * Runs each entry of a frame, and answers when all are done.
 * @param ifNoRoom the outcome to report if NATS carries less than when the entries were started, as for the envelope.
 */
function answerFrame(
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
  const reply = () => fittingReply((room) => frameReply(results as FrameResult[], room), ifNoRoom, bytesMax());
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
    // The values are views of the frame.
    const entries = decodeEntries(keptBytes(payload));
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

/**
 * Runs each entry of an envelope, and answers when all are done.
 * @param ifNoRoom the outcome to report if the results no longer fit, because NATS carries less than when the entries
 * were started.
 */
function answerEnvelope(
  payload: Uint8Array,
  bytesMax: BytesMax,
  ifNoRoom: 'unknown' | 'unavailable',
  answer: SendReply,
  carryOut: (entry: Entry, settle: (result: EntryResult) => void) => void,
): void {
  let envelope: Envelope;
  try {
    envelope = parseEnvelope(payload);
    assertRoom(envelope, bytesMax());
  } catch (error) {
    const refusal = refusalOf(error);
    answer(() => wholeReply(refusal), [refusal]);
    return;
  }
  const { batch, entries } = envelope;
  const results: EntryResult[] = new Array(entries.length);
  let left = entries.length;
  const reply = () => fittingReply((room) => envelopeReply(results, batch, room), ifNoRoom, bytesMax());
  if (left === 0) answer(reply, []);
  entries.forEach((entry, index) => {
    const settle = (result: EntryResult) => {
      results[index] = result;
      left -= 1;
      if (left > 0) return;
      answer(
        reply,
        results.map(({ result }) => result),
      );
    };
    try {
      carryOut(entry, settle);
    } catch (error) {
      settle({ register: fieldIn(entry, 'register'), result: refusalOf(error), opId: undefined, sent: undefined });
    }
  });
}

/**
 * Checks that the results will fit in one reply. Otherwise the outcomes could not be reported.
 * @throws RefusedError if they might not.
 */
function assertRoom({ batch, entries }: Envelope, bytesMax: number): void {
  const needed = leastReplyBytes(
    entries.map((entry) => ({ register: fieldIn(entry, 'register'), opId: opIdShown(entry) })),
  );
  const room = bodyBytesMax(batch, bytesMax);
  if (needed <= room) return;
  const fitting = Math.max(1, Math.floor((room * entries.length) / needed));
  const next = fitting < entries.length ? `Send it in parts of ${fitting} or fewer, or raise` : 'Raise';
  throw new RefusedError(
    413,
    `The reply for ${entries.length} entries may take ${needed} bytes even without values, but NATS leaves room for ${room} (max_payload is ${bytesMax}). Nothing was started. ${next} max_payload of the NATS servers.`,
  );
}

function refusalOf(error: unknown) {
  if (error instanceof BadInputError) return refused(400, error.message);
  if (error instanceof RefusedError) return refused(error.status, error.message);
  throw error;
}

/** Returns the operation id for the reply, which does not repeat an invalid one. */
function opIdShown(entry: Entry): string | undefined {
  const opId = fieldIn(entry, 'opId');
  return typeof opId === 'string' && opId.length <= OP_ID_LENGTH_MAX ? opId : undefined;
}
