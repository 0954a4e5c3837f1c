import type { Registers } from '../../index.ts';
import { earlierChainOf, firstChainOf, type KeyedRequest } from '../idempotent/chains.ts';
import type { Settings } from '../idempotent/options.ts';
import { forwardTo, Steps } from '../idempotent/steps.ts';

/*
 * The IETF draft makes the header a string of RFC 8941: in quotes, with parameters that mean nothing here. Most clients
 * send bare text. A header that is repeated arrives as a list.
 *
 * A response may be stored under the literal key, which includes parameters and lists, and by default it never expires.
 * So a request begins at the registers of that key, and is forwarded from there unless they have a history.
 */

const STRING = String.raw`"((?:[^"\\]|\\["\\])*)"`;
const QUOTED = new RegExp(`^${STRING}$`);
/** One member of a list: a string with its parameters, or bare text. */
const MEMBER = new RegExp(`(?:${STRING}(?: *;(?:[^",]|${STRING})*)?|([^",]+))(?:, *|$)`, 'gy');

const unescaped = (text?: string) => text?.replaceAll(/\\(.)/g, '$1');

/** Returns the text of the header, without quotes around all of it. */
export function literalKeyIn(header: string | undefined): string | undefined {
  return unescaped(QUOTED.exec(header ?? '')?.[1]) ?? header;
}

/**
 * Returns the key that a header means. Undefined if it names several.
 * @param rawHeaders the names and values as they were sent, if the server tells them. Bare text may contain commas.
 */
export function keyMeantBy(header: string, rawHeaders: readonly string[] = []): string | undefined {
  if (!/[,;]/.test(header)) return literalKeyIn(header);
  const lines = rawHeaders.filter((_, at) => at % 2 === 1 && rawHeaders[at - 1]?.toLowerCase() === 'idempotency-key');
  const isAsSent = lines.join(', ') === header;
  if (isAsSent && lines.length > 1) return soleOf(lines.map((line) => keyMeantBy(line, ['idempotency-key', line])));
  const members = [...header.matchAll(MEMBER)];
  if (members.map(([text]) => text).join('') !== header || (isAsSent && !header.startsWith('"'))) return header;
  const sole = soleOf(members.map(([, quoted, , bare]) => unescaped(quoted) ?? bare));
  if (members.every(([, quoted]) => quoted !== undefined)) return sole;
  return header.includes(', ') ? (sole ?? header) : header;
}

const soleOf = (keys: readonly (string | undefined)[]) => (new Set(keys).size === 1 && keys[0]) || undefined;

/**
 * Forwards the literal key of a request to the key that is meant, unless it has a history of its own.
 * @returns false if it has none, and no key is meant.
 */
export async function forwardLiteralKey(
  registers: Registers,
  settings: Settings,
  request: KeyedRequest,
  meant: string | undefined,
): Promise<boolean> {
  const { earlier } = settings;
  const literal = new Steps(registers, await firstChainOf(registers, { ...settings, earlier: undefined }, request));
  if (meant === undefined) {
    if ((await literal.find(1)) !== undefined) return true;
    const before = earlier && new Steps(registers, await earlierChainOf(registers, earlier, request));
    return (await before?.find(1)) !== undefined;
  }
  await literal.note(1, forwardTo(await firstChainOf(registers, settings, { ...request, key: meant }), request));
  return true;
}
