import type { Msg } from 'nats';
import { parseJsonBytes } from '../../common/contract/json-bytes.ts';
import {
  asSender,
  parseRetirement,
  problemWithRepeats,
  type RetireRequest,
  SENDER_HEADER,
} from '../../common/contract/retirement.ts';

/** Matches the tokens of a reply subject before its first long one, which a client library has drawn at random. */
const INBOX_PREFIX = /^(.+?)\.[^.]{16}/;

/**
 * Reads a request to retire a name.
 * @returns the problem as a sentence, if there is one.
 */
export function retireRequestIn(name: string, message: Msg): RetireRequest | string {
  const { value, text = '' } = parseJsonBytes(message.data) ?? {};
  const { dryRun, ...body } = Object(value);
  const isDryRun = dryRun === true;
  const rule = parseRetirement(name, isDryRun ? body : value);
  if (typeof rule === 'string') return rule;
  return problemWithRepeats(text) ?? { ...rule, isDryRun, by: senderOf(message) };
}

/** Returns the sender that a request names, or else its inbox prefix, which permissions often tie to one user. */
function senderOf(message: Msg): string | undefined {
  const [, inbox = ''] = INBOX_PREFIX.exec(message.reply ?? '') ?? [];
  return asSender(namedSenderOf(message)) || (inbox === '_INBOX' ? '' : asSender(inbox)) || undefined;
}

function namedSenderOf(message: Msg): string {
  try {
    const { headers } = message;
    const key = headers?.keys().find((one) => one.toLowerCase() === SENDER_HEADER.toLowerCase());
    return key === undefined ? '' : (headers?.get(key) ?? '');
  } catch {
    // The library throws for malformed headers, which only cost the request the name of its sender.
    return '';
  }
}
