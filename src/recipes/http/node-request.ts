import { type Body, bodyIsGone } from './bodies.ts';
import type { Exchange } from './guard.ts';
import { BodyLost, BodyTooLarge } from './problems.ts';
import type { HttpResponse } from './responses.ts';
import { formIn, type Parsed } from './uploads.ts';

/** The part of an `IncomingMessage` that the middleware uses. */
export interface NodeRequest {
  readonly method?: string | undefined;
  readonly url?: string | undefined;
  readonly headers: Record<string, string | string[] | undefined>;
  readonly httpVersionMajor: number;
  readonly destroyed: boolean;
  readonly readableDidRead: boolean;
  readonly readableEnded: boolean;
  readonly readableLength: number;
  read(): Uint8Array | null;
  unshift(chunk: Uint8Array): void;
  on(event: string, listener: () => void): unknown;
  off(event: string, listener: () => void): unknown;
}

/** What a framework knows of a request beyond Node. */
interface Layer<Args extends unknown[]> extends Pick<Exchange<Args>, 'presetHeaders' | 'args' | 'run'> {
  readonly url: string | undefined;
  /** The object in which body parsers leave their results. */
  readonly parsed: Parsed;
}

/** Presents a request of Node, of Express or of Fastify. */
export function exchangeOf<Args extends unknown[]>(request: NodeRequest, layer: Layer<Args>): Exchange<Args> {
  const { headers } = request;
  const type = headers['content-type']?.toString();
  let bytes: Uint8Array | undefined;
  return {
    method: request.method ?? '',
    url: layer.url ?? '/',
    keyHeader: headers['idempotency-key']?.toString(),
    presetHeaders: layer.presetHeaders,
    args: layer.args,
    async buffer(bytesMax) {
      if (!request.readableDidRead && !request.readableEnded) bytes = await peek(request, bytesMax);
    },
    body: () => (bytes === undefined ? parsedBodyOf(request, layer.parsed, type) : { bytes, type }),
    async run(run) {
      // Node has dropped the body, and the handler's complaint about that must not become the response of the key.
      if (bytes !== undefined && bytes.length > 0 && request.destroyed && !request.readableEnded) throw new BodyLost();
      // Later middleware must not compress the response: a retry may not accept that encoding.
      const accepted = headers['accept-encoding'];
      if (accepted === undefined) return await layer.run(run);
      headers['accept-encoding'] = 'identity';
      return await layer.run(run).finally(() => {
        headers['accept-encoding'] = accepted;
      });
    },
  };
}

/** Closes the connection after a refusal of its body, the rest of which Node would otherwise read. */
export function closingIfUnread(request: NodeRequest, response: HttpResponse): HttpResponse {
  if (response.status !== 413 || request.httpVersionMajor !== 1 || hasArrived(request)) return response;
  return { ...response, headers: [...response.headers, ['connection', 'close']] };
}

/** Returns whether the last byte of a body is in the buffer of its stream. No public property says so for HTTP/2. */
function hasArrived(request: NodeRequest): boolean {
  return (request as { _readableState?: { ended: boolean } })._readableState?.ended === true;
}

/** Reads a body, and puts it back before the stream has ended, so that the handler or a parser can still read it. */
async function peek(request: NodeRequest, bytesMax: number): Promise<Uint8Array> {
  if (Number(request.headers['content-length']) > bytesMax) throw new BodyTooLarge(bytesMax);
  const chunks: Uint8Array[] = [];
  let length = 0;
  // Lets Node parse the rest of the packet first: a listener for `readable` ends a stream that turns out to be empty.
  await undefined;
  while (request.readableLength > 0 || !hasArrived(request)) {
    if (request.destroyed) throw new BodyLost();
    const chunk = request.readableLength > 0 ? request.read() : null;
    if (chunk === null) await untilReadable(request);
    else chunks.push(chunk);
    length += chunk?.length ?? 0;
    if (length > bytesMax) throw new BodyTooLarge(bytesMax);
  }
  const bytes = Buffer.concat(chunks);
  if (length > 0) request.unshift(bytes);
  return bytes;
}

function untilReadable(request: NodeRequest): Promise<void> {
  return new Promise((resolve) => {
    const wake = () => {
      request.off('readable', wake);
      request.off('close', wake);
      resolve();
    };
    request.on('readable', wake);
    request.on('close', wake);
  });
}

/** Returns a body that a parser has read. @throws BadInputError if that has left no complete result. */
function parsedBodyOf(request: NodeRequest, parsed: Parsed, type = ''): Body {
  if (!request.readableDidRead) return { bytes: new Uint8Array(), type };
  if (parsed.body === undefined) throw bodyIsGone();
  return { parsed: /^multipart\//i.test(type) ? formIn(parsed) : parsed.body };
}
