import { assertNoMisspelt, shownField } from '../../../common/contract/entry-fields.ts';
import { BadInputError } from '../../../common/contract/errors.ts';
import { memberSlices } from '../../../common/contract/json-slices.ts';
import { type ListRequest, type ListResult, refused } from '../../../common/contract/outcomes.ts';
import { type BytesMax, PAGE_AROUND_BYTES, pageReply, wholeReply } from './batch-reply.ts';
import type { Operations } from './operations.ts';
import type { SendReply } from './reply.ts';

/** The most bytes of registers in a page, as long as NATS carries that much. */
const PAGE_BYTES_MAX = 262_144;

/** The body of a request for a list. */
interface ListBody {
  readonly fields: Readonly<Record<string, unknown>>;
  readonly text: string;
}

/**
 * Parses a request for a list. Returns undefined for a request about registers by name. Entries may have any unknown
 * field, also this one.
 */
export function listBodyIn(payload: Uint8Array): ListBody | undefined {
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

/** Answers a request for a list with one page. */
export async function answerList(
  operations: Operations,
  body: ListBody,
  bytesMax: BytesMax,
  answer: SendReply,
): Promise<void> {
  let result: ListResult;
  let withValues = false;
  try {
    const request = requestOf(body, Math.min(PAGE_BYTES_MAX, bytesMax() - PAGE_AROUND_BYTES));
    withValues = request.withValues;
    result = await operations.list(request);
  } catch (error) {
    if (!(error instanceof BadInputError)) throw error;
    result = refused(400, error.message);
  }
  const settled = result;
  answer(
    () => (settled.outcome === 'refused' ? wholeReply(settled) : pageReply(settled, withValues, bytesMax())),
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
      'The field "after" is not a string. Send a name or the "after" of the previous page, or leave it out.',
    );
  }
  const limit = fields.limit ?? undefined;
  if (limit !== undefined && !(typeof limit === 'number' && Number.isSafeInteger(limit) && limit >= 1))
    throw new BadInputError('The field "limit" must be a whole number, 1 or more.');
  return { pattern, withValues: values, after, limit, bytesMax };
}
