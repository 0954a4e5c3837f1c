import { BadInputError } from '../../contract/errors.ts';
import type { ListRequest, ListResult } from '../../contract/outcomes.ts';
import { assertNoMisspelt, memberSlices, shownField } from './batch-fields.ts';
import { formatEnvelope } from './batch-reply.ts';
import { type Operations, refused } from './operations.ts';
import { headersOf, type SendReply, type ServiceReply } from './reply.ts';
import { type BytesMax, readByEnvelope, wholeReply } from './request-batch.ts';

/** The most bytes of registers in a page, as long as NATS carries that much. */
const PAGE_BYTES_MAX = 262_144;
/** An upper bound for the bytes around the registers of a page, with its headers. */
const AROUND_BYTES = 1_024;

/** Handles the JSON of reads, which may ask for a page of a list instead of registers by name. */
export function readOrList(operations: Operations, payload: Uint8Array, bytesMax: BytesMax, answer: SendReply): void {
  const given = givenIn(payload);
  if (given === undefined) readByEnvelope(operations, payload, bytesMax, answer);
  else void list(operations, given, bytesMax, answer);
}

/** The body of a request for a list. */
interface ListBody {
  readonly fields: Readonly<Record<string, unknown>>;
  readonly text: string;
}

/**
 * Parses a request for a list. Returns undefined for a request about registers by name. Entries may have any unknown
 * field, also this one.
 */
function givenIn(payload: Uint8Array): ListBody | undefined {
  const bytes = Buffer.from(payload.buffer, payload.byteOffset, payload.length);
  if (!bytes.includes('"list"')) return undefined;
  try {
    const text = bytes.toString();
    const fields = JSON.parse(text);
    const isList = !Array.isArray(fields) && Object.hasOwn(fields, 'list') && !Object.hasOwn(fields, 'register');
    return isList ? { fields, text } : undefined;
  } catch {
    return undefined;
  }
}

async function list(operations: Operations, given: ListBody, bytesMax: BytesMax, answer: SendReply): Promise<void> {
  let result: ListResult;
  let withValues = false;
  try {
    const request = requestOf(given, Math.min(PAGE_BYTES_MAX, bytesMax() - AROUND_BYTES));
    withValues = request.withValues;
    result = await operations.list(request);
  } catch (error) {
    if (!(error instanceof BadInputError)) throw error;
    result = refused(400, error.message);
  }
  const settled = result;
  answer(
    () => (settled.outcome === 'refused' ? wholeReply(settled) : replyOf(settled, withValues, bytesMax())),
    [settled],
  );
}

/**
 * Validates a request for a list.
 * @throws BadInputError for a misspelt field, a repeated one, or one of another type.
 */
function requestOf({ fields, text }: ListBody, bytesMax: number): ListRequest {
  assertNoMisspelt(fields, 'list');
  memberSlices(text, 'list', (_, key) => {
    throw new BadInputError(`The request has the field ${shownField(key)} more than once. Send it once.`);
  });
  // Many languages write null for a field that is left out.
  const [pattern, values, after] = [fields.list, fields.values ?? false, fields.after ?? undefined];
  if (typeof pattern !== 'string')
    throw new BadInputError('The field "list" is not a pattern. Send one such as "orders.>".');
  if (typeof values !== 'boolean') throw new BadInputError('The field "values" must be true or false.');
  if (after !== undefined && typeof after !== 'string') {
    throw new BadInputError(
      'The field "after" is not a string. Send the "after" of the previous page, or leave it out.',
    );
  }
  return { pattern, withValues: values, after, bytesMax };
}

type ListedPage = Exclude<ListResult, { outcome: 'refused' }>;

function replyOf({ outcome, registers, after }: ListedPage, withValues: boolean, bytesMax: number): ServiceReply {
  const items = withValues ? withDecisions(registers, bytesMax) : namesOf(registers);
  if (items === undefined)
    return wholeReply(refused(413, `A page does not fit in the ${bytesMax} bytes that NATS carries.`));
  const end = after === undefined ? '' : `,"after":${JSON.stringify(after)}`;
  return { payload: Buffer.from(`{"registers":${items}${end}}`), headers: headersOf({ outcome }) };
}

function namesOf(registers: ListedPage['registers']): string {
  return JSON.stringify(registers.map(({ name }) => ({ register: name })));
}

/** Formats each register like the reply to a read. */
function withDecisions(registers: ListedPage['registers'], bytesMax: number): Buffer | undefined {
  const results = registers.flatMap(({ name: register, decision }) =>
    decision === undefined
      ? []
      : [{ register, result: { outcome: 'decided', decision } as const, opId: undefined, sent: undefined }],
  );
  return formatEnvelope(results, true, bytesMax - AROUND_BYTES)?.payload;
}
