import { joinLine, splitLine } from '../idempotent/steps.ts';
import { notKept, responseTo } from './problems.ts';
import {
  type Answer,
  cookieNameOf,
  cookiesIn,
  type HeaderPairs,
  overlaid,
  portable,
  withoutHopByHop,
} from './responses.ts';

/*
 * A register holds what the handler did to the response: its status, its body, and its changes to the headers that
 * earlier middleware had set. A replay makes the same changes to the headers of its own request.
 */

/** The line before the body. A stored one may lack any of the optional fields. */
interface Head extends Pick<Answer, 'status' | 'statusText' | 'headers' | 'form' | 'hookHeaders' | 'isThrown'> {
  /** The headers whose stored values follow those of earlier middleware, such as `Vary`. */
  readonly appended?: readonly string[] | undefined;
  /** The headers of earlier middleware that the handler has removed. */
  readonly removed?: readonly string[] | undefined;
}

/** Marks the `RESPONSE_ALREADY_SENT` of @hono/node-server, which stands for a response that went past the middleware. */
const ALREADY_SENT = 'x-hono-already-sent';
const REPLAYED: HeaderPairs = [['idempotent-replayed', 'true']];

/** Returns the stored form of a response, without the `preset` headers of earlier middleware. */
export function bytesOf(
  response: Answer,
  preset: HeaderPairs,
  isReplayed: (name: string) => boolean,
  isNamed: (name: string) => boolean,
): Uint8Array {
  const { status, statusText, form, isThrown, body } = response;
  const headers = withoutHopByHop(response.headers).filter(([name]) => isReplayed(name) || name === ALREADY_SENT);
  const continued: string[] = [];
  for (const [name, value] of preset) {
    const found = headers.find((one) => one[0] === name && (one[1] === value || one[1].startsWith(`${value},`)));
    if (found === undefined) continue;
    const rest = found[1].slice(value.length + 1).trim();
    if (rest === '') headers.splice(headers.indexOf(found), 1);
    else headers[headers.indexOf(found)] = [name, rest];
    continued.push(name);
  }
  const appended = listOf(continued.filter((name) => has(headers, name)));
  const removed = listOf(withoutHopByHop(preset).flatMap(([name]) => (has(response.headers, name) ? [] : name)));
  const named = Object.entries(response.hookHeaders ?? {}).filter(([name]) => isNamed(name));
  const hookHeaders = named.length === 0 ? undefined : Object.fromEntries(named);
  return joinLine({ status, statusText, headers, form, appended, removed, hookHeaders, isThrown } satisfies Head, body);
}

/** Reads a stored response, and marks it as a replay. It drops the hop-by-hop headers that some records have. */
export function replayOf(bytes: Uint8Array, preset: HeaderPairs): Answer {
  const { line, rest: body } = splitLine<Head>(bytes);
  if (has(line.headers, ALREADY_SENT)) return responseTo(notKept(500), overlaid(preset, REPLAYED));
  const { status, statusText, form, hookHeaders, isThrown, appended = [], removed = [] } = line;
  const fresh = preset.filter(([name]) => !removed.includes(name));
  const freshCookies = cookiesIn(fresh).map(cookieNameOf);
  const stored = portable({ ...line, body }).headers.filter(
    ([name, value]) => name !== 'set-cookie' || !freshCookies.includes(cookieNameOf(value)),
  );
  const continued = fresh.filter(([name]) => appended.includes(name));
  const headers = overlaid(overlaid(fresh, [...continued, ...stored]), REPLAYED);
  return { status, statusText, headers, body, form, hookHeaders, isThrown, storedCookies: cookiesIn(stored) };
}

const has = (headers: HeaderPairs, wanted: string) => headers.some(([name]) => name === wanted);

/** Leaves out `Set-Cookie`, whose fresh values always stay, and leaves an empty list out of the register. */
function listOf(names: readonly string[]): string[] | undefined {
  const list = names.filter((name) => name !== 'set-cookie');
  return list.length === 0 ? undefined : list;
}
