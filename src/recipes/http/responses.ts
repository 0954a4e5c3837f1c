/** Headers as pairs, because `Set-Cookie` can repeat. The names are in lower case. */
export type HeaderPairs = [name: string, value: string][];

/** A whole response, in every framework. */
export interface HttpResponse {
  readonly status: number;
  readonly statusText: string;
  readonly headers: HeaderPairs;
  readonly body: Uint8Array;
}

/** A response, with what the guard and the adapters tell each other about it. */
export interface Answer extends HttpResponse {
  /** Whether it is the 404 for a path without a route, which another copy of the service may have. */
  readonly isUnrouted?: boolean;
  /** Whether a response of Node got its whole body in the call of `end`. */
  readonly isOnePiece?: boolean;
  /** How a handler of Fastify sent the body. `raw` is through the response of Node, past the hooks. */
  readonly form?: 'none' | 'text' | 'bytes' | 'stream' | 'raw' | undefined;
  /** Whether an endpoint threw it. A framework may treat such a `Response` as an error, and not show it. */
  readonly isThrown?: boolean | undefined;
  /** The headers that the `onSend` hooks of Fastify have set or changed. In a replay, they replace what those set. */
  readonly hookHeaders?: Readonly<Record<string, string | string[]>> | undefined;
  /** In a replay, the cookies that come from the register. */
  readonly storedCookies?: readonly string[];
}

/** RFC 9110 §7.6.1: these concern one connection. */
const HOP_BY_HOP = ['connection', 'keep-alive', 'proxy-connection', 'te', 'trailer', 'transfer-encoding', 'upgrade'];

const headerIn = (headers: HeaderPairs, wanted: string) => headers.find(([name]) => name === wanted)?.[1];

export function withoutHopByHop(headers: HeaderPairs): HeaderPairs {
  const named =
    headerIn(headers, 'connection')
      ?.toLowerCase()
      .split(/\s*,\s*/) ?? [];
  return headers.filter(([name]) => !HOP_BY_HOP.includes(name) && !named.includes(name));
}

/**
 * Removes the headers that describe how a response travelled to `fetch`, which has joined its chunks and decoded it.
 * @param isFetched whether that is known. A copy of such a response only shows it in its headers.
 */
export function portable(response: HttpResponse, isFetched = false): HttpResponse {
  const { headers, body } = response;
  const hasOtherLength = Number(headerIn(headers, 'content-length') ?? body.length) !== body.length;
  const isDecoded =
    headerIn(headers, 'content-encoding') === 'gzip'
      ? body[0] !== 0x1f || body[1] !== 0x8b
      : isFetched || hasOtherLength || headerIn(headers, 'transfer-encoding') !== undefined;
  const isWrong = (name: string) =>
    (name === 'content-length' && hasOtherLength) || (name === 'content-encoding' && isDecoded);
  return { ...response, headers: withoutHopByHop(headers).filter(([name]) => !isWrong(name)) };
}

/** Reads a `Response` of the Fetch standard. */
export async function readResponse(response: Response): Promise<HttpResponse> {
  // `Response.error()` has the status 0, with which no response can be built again.
  if (!(response?.status >= 200)) {
    throw new TypeError('The handler of an idempotent endpoint must return a Response of HTTP.');
  }
  const { status, statusText, url } = response;
  const headers = [...response.headers];
  const read = portable(
    { status, statusText, headers, body: new Uint8Array(await response.arrayBuffer()) },
    Boolean(url),
  );
  // The service's own wish to close its connection stays, though it is never stored.
  if (!url && headerIn(headers, 'connection') === 'close') read.headers.push(['connection', 'close']);
  return read;
}

export function toResponse({ status, statusText, headers, body }: HttpResponse): Response {
  // Statuses such as 204 allow no body, not even an empty one.
  return new Response(body.length === 0 ? null : (body as Uint8Array<ArrayBuffer>), { status, statusText, headers });
}

export const cookiesIn = (headers: HeaderPairs) =>
  headers.flatMap(([name, value]) => (name === 'set-cookie' ? value : []));

export const cookieNameOf = (cookie: string) => cookie.split('=', 1)[0]?.trim();

/** Returns the headers of both lists. Those of the second replace those of the first, except for cookies. */
export function overlaid(below: HeaderPairs, above: HeaderPairs): HeaderPairs {
  return [...below.filter(([name]) => name === 'set-cookie' || headerIn(above, name) === undefined), ...above];
}

export function joinBytes(chunks: readonly Uint8Array[]): Uint8Array {
  const bytes = new Uint8Array(chunks.reduce((sum, { length }) => sum + length, 0));
  let offset = 0;
  for (const chunk of chunks) {
    bytes.set(chunk, offset);
    offset += chunk.length;
  }
  return bytes;
}
