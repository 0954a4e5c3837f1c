import type { Msg, MsgHdrs } from 'nats';
import { BadInputError } from '../../../common/contract/errors.ts';
import { headerBytesOf, OP_ID_HEADER } from '../../../common/contract/headers.ts';

/**
 * Returns the operation id in the headers of a request, unchecked, or undefined if there is none. The case of
 * the header's name does not matter: if an id were overlooked, the retry would lose to its own first attempt.
 * @throws BadInputError if there are several, or the headers are ill-formed.
 */
export function opIdIn(message: Msg): string | undefined {
  return soleOpId(headerBytesOf(message)) ?? opIdAmong(headersIn(message));
}

/** Decodes invalid UTF-8 in the same way as the library. */
const UTF8 = new TextDecoder();
const SOLE_OP_ID = new RegExp(`^NATS/1\\.0\r\n${OP_ID_HEADER}:([^\r\n]*)\r\n\r\n$`, 'i');

/** Matches the headers of most writes: an operation id, and nothing else. */
function soleOpId(block: Uint8Array | undefined): string | undefined {
  return block === undefined ? undefined : SOLE_OP_ID.exec(UTF8.decode(block))?.[1]?.trim();
}

/** Returns the headers of a message. The library parses them on access. */
function headersIn(message: Msg): MsgHdrs | undefined {
  try {
    return message.headers;
  } catch (error) {
    const why = error instanceof Error ? ` (${error.message})` : '';
    throw new BadInputError(
      `The headers of the request are ill-formed${why}. Nothing was written. A header is "Name: value", and its name is ASCII without spaces.`,
      error,
    );
  }
}

function opIdAmong(head: MsgHdrs | undefined): string | undefined {
  const names = head?.keys().filter((name) => name.toLowerCase() === OP_ID_HEADER.toLowerCase()) ?? [];
  const values = names.flatMap((name) => head?.values(name) ?? []);
  if (values.length > 1)
    throw new BadInputError(`There are ${values.length} ${OP_ID_HEADER} headers. Send one, or none.`);
  return values[0];
}
