import type { Exchange } from '../exchange.ts';
import { Abandoned } from '../problems.ts';
import type { HttpResponse } from '../responses.ts';
import { hasArrived, RequestBody } from './body.ts';
import type { NodeRequest } from './request.ts';
import type { Parsed } from './uploads.ts';

/** What a framework knows of a request beyond Node. */
interface Framework<Args extends unknown[]>
  extends Pick<Exchange<Args>, 'identities' | 'presetHeaders' | 'isAnswered' | 'args' | 'run'> {
  readonly url: string | undefined;
  /** The object in which body parsers leave their results. */
  readonly parsed: Parsed;
}

/** Presents a request of Node, of Express or of Fastify. */
export function exchangeOf<Args extends unknown[]>(request: NodeRequest, framework: Framework<Args>): Exchange<Args> {
  const { headers } = request;
  const body = new RequestBody(request);
  return {
    identities: framework.identities,
    method: request.method ?? '',
    url: framework.url ?? '/',
    keyHeader: headers['idempotency-key']?.toString(),
    rawHeaders: (request as { rawHeaders?: string[] }).rawHeaders,
    isAnswered: framework.isAnswered,
    presetHeaders: framework.presetHeaders,
    args: framework.args,
    buffer: (bytesMax) => body.buffer(bytesMax),
    body: () => body.read(framework.parsed),
    resume: () => body.resume(),
    async run(...args) {
      // The handler's complaint about a missing body must not become the response of the key.
      if (body.isDropped) throw new Abandoned();
      body.resume();
      // Later middleware must not compress the response: a retry may not accept that encoding.
      if (headers['accept-encoding'] === undefined) return await framework.run(...args);
      const restore = encodingRestorer(request);
      headers['accept-encoding'] = 'identity';
      return await framework.run(...args).finally(restore);
    },
  };
}

/** Returns a function that gives a request its present `Accept-Encoding` back, for earlier middleware that compresses. */
export function encodingRestorer({ headers }: NodeRequest): () => void {
  const accepted = headers['accept-encoding'];
  return () => {
    if (accepted !== undefined) headers['accept-encoding'] = accepted;
  };
}

/** Closes the connection after a refusal of its body, the rest of which Node would otherwise read. */
export function closingIfUnread(request: NodeRequest, response: HttpResponse): HttpResponse {
  if (response.status !== 413 || request.httpVersionMajor !== 1 || hasArrived(request)) return response;
  return { ...response, headers: [...response.headers, ['connection', 'close']] };
}
