import type { IdempotentRun } from '../idempotent/options.ts';
import type { Guard } from './guard.ts';
import { closingIfUnread, exchangeOf, type NodeRequest } from './node-request.ts';
import { Capture, type NodeResponse, pairsOf, send, setHeaders } from './node-response.ts';
import type { HttpResponse } from './responses.ts';

/**
 * Answers a request whose handler writes to a response of Node.
 * @param start starts the handler. It passes the handler's error to `fail`.
 * @returns false if the request is to run as it would without the middleware.
 * @throws an error for the framework. The response is then as it was before the handler ran.
 */
export async function serve<Request extends NodeRequest, Response extends NodeResponse>(
  guard: Guard<[Request, Response]>,
  [request, response]: [Request & { readonly originalUrl?: string; readonly body?: unknown }, Response],
  start: (run: IdempotentRun, fail: (error: unknown) => void) => void,
): Promise<boolean> {
  const presetHeaders = pairsOf(response.getHeaders());
  const { statusCode } = response;
  let capture: Capture | undefined;
  const run = (idempotent: IdempotentRun) =>
    new Promise<HttpResponse>((resolve, reject) => {
      capture = new Capture(response, resolve);
      start(idempotent, reject);
    });
  const url = request.originalUrl ?? request.url;
  const args = (): [Request, Response] => [request, response];
  const answering = guard.answer(exchangeOf(request, { url, parsed: request, presetHeaders, args, run }));
  const answer = await answering.catch((error: unknown) => {
    capture?.restore();
    if (capture !== undefined) {
      setHeaders(response, presetHeaders);
      response.statusCode = statusCode;
    }
    throw error;
  });
  capture?.restore();
  // Earlier middleware may have answered meanwhile, such as after a timeout.
  if (answer !== undefined && !response.headersSent) send(response, closingIfUnread(request, answer));
  return answer !== undefined;
}
