import { type ReadResult, SLOW_READ, SLOW_WRITE, type WriteResult } from '../../../common/contract/outcomes.ts';
import { REFUSAL_IN_DOUBT } from './refusal-in-doubt.ts';

/** A problem: a code as in HTTP, and a sentence that says what happened and what to do. */
export interface Problem {
  readonly code: number;
  readonly error: string;
}

/**
 * Returns the problem to report for an outcome, or undefined if the client got what it asked for.
 * @param opId the id of the client's own operation.
 */
export function problemOf(result: WriteResult | ReadResult, opId: string | undefined): Problem | undefined {
  switch (result.outcome) {
    case 'won':
    case 'decided':
    case 'empty':
      return undefined;
    case 'lost':
      return result.decision.proposal.opId === opId ? ONE_ID_TWO_VALUES : LOST;
    case 'unknown':
      return { code: 504, error: unknownSentence(result, opId) };
    case 'unavailable':
      if (result.heldBytes !== undefined) return { code: 504, error: heldSentence(result.heldBytes) };
      return { code: 504, error: `${causeOf(result)}, so the register could not be read. Reading again is safe.` };
    case 'refused':
      return { code: result.code, error: result.error };
  }
}

const LOST: Problem = {
  code: 409,
  error:
    'The register already has the value of another operation, and keeps it. This reply has that value and the id of that operation.',
};

const ONE_ID_TWO_VALUES: Problem = {
  code: 422,
  error:
    'The register already has another value with the same operation id, and keeps it. This reply has that value. An id stands for one value, byte for byte (spaces in JSON count). Either this operation won earlier with other bytes, or two operations share an id. Give each operation its own id, and retry with the same bytes.',
};

const KNOWN: Readonly<Record<'won' | 'lost' | 'decided', string>> = {
  won: 'The write won',
  lost: 'The write lost to another operation',
  decided: 'The register is decided',
};

/** Returns the problem of a value that no reply can carry. Its outcome is known nevertheless. */
export function problemWithoutValue(outcome: 'won' | 'lost' | 'decided', bytes: number, bytesMax: number): Problem {
  return {
    code: 413,
    error: `${KNOWN[outcome]}, but the value of ${bytes} bytes does not fit in a reply, because NATS carries ${bytesMax} bytes (max_payload). The register keeps it. Raise max_payload of the NATS servers, then read again.`,
  };
}

function heldSentence(bytes: number): string {
  return `The register could not be read. A member has a value of ${bytes} bytes for it, which is more than NATS now carries (max_payload), so the members cannot find out whether it is decided. Nothing is lost. Raise max_payload of the NATS servers, then read again.`;
}

function causeOf(result: WriteResult | ReadResult): string {
  if (result === REFUSAL_IN_DOUBT)
    return 'This member cannot take the write now, but NATS may have given it to another one too';
  return result === SLOW_WRITE || result === SLOW_READ
    ? 'The members took too long to answer, as with a slow disk or link'
    : 'No majority of the members answered in time';
}

function unknownSentence(result: WriteResult, opId: string | undefined): string {
  const retry = opId === undefined ? 'the same operation id' : `the operation id ${opId}`;
  return `${causeOf(result)}, so the write may or may not take effect. Send the same write with ${retry} to settle it.`;
}
