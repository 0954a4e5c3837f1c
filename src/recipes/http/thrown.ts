import { tagOf } from '../idempotent/fingerprint.ts';
import { forFramework, notKept, responseTo } from './problems.ts';
import { type Answer, type HeaderPairs, type HttpResponse, overlaid } from './responses.ts';

/*
 * A handler may answer by throwing: an error with a status, a `Response`, or a redirect. Below 500 that is its response.
 * The adapters store the page that the error handler makes of it. Where they cannot see one, a stand-in is stored.
 */

/** Returns whether a thrown value is the handler's response, and is to be stored. */
export type IsAnswer = (thrown: unknown) => boolean;

interface ThrownHead {
  readonly status: number;
  readonly location?: string | undefined;
}

/** Returns an empty response with the status that frameworks give to a thrown value. */
export function responseFor(thrown: unknown): HttpResponse {
  return { status: headOf(thrown).status, statusText: '', headers: [], body: new Uint8Array() };
}

/** Returns the response for retries if the page for a thrown answer cannot be stored. */
export function standInFor(thrown: unknown, preset: HeaderPairs): Answer {
  const { status, location } = headOf(thrown);
  if (location === undefined) return responseTo(notKept(status >= 400 ? status : 500), preset);
  return { ...responseFor(thrown), headers: overlaid(preset, [['location', location]]), form: 'none' };
}

function headOf(thrown: unknown): ThrownHead {
  const { status, statusCode, location, digest, getResponse } = Object(forFramework(thrown));
  const ofNext = typeof digest === 'string' ? headOfNext(digest) : undefined;
  if (ofNext !== undefined) return ofNext;
  // An error of an HTTP client may have any status. Only Hono's `HTTPException` answers with one below 400.
  const lowest = tagOf(thrown) === 'Error' && typeof getResponse !== 'function' ? 400 : 200;
  const found = [status, statusCode].find((code) => Number.isInteger(code) && code >= lowest && code <= 599) ?? 500;
  return { status: found, location: found < 400 && typeof location === 'string' ? location : undefined };
}

/** Reads the mark by which Next.js knows the errors of `redirect`, `notFound`, `forbidden` and `unauthorized`. */
function headOfNext(digest: string): ThrownHead | undefined {
  if (digest.startsWith('NEXT_REDIRECT')) {
    const [, location, status = 307] = /^NEXT_REDIRECT;\w+;(.*);(3\d\d);/s.exec(digest) ?? [];
    return { status: Number(status), location };
  }
  const [found, status = 404] = /^NEXT_(?:NOT_FOUND|HTTP_ERROR_FALLBACK;(4\d\d))/.exec(digest) ?? [];
  return found === undefined ? undefined : { status: Number(status) };
}
