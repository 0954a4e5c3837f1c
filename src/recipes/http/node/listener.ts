import type { Registers } from '../../../index.ts';
import type { IdempotentRun } from '../../idempotent/options.ts';
import { Guard } from '../guard.ts';
import { assertFunction, type HttpIdempotencyOptions } from '../options.ts';
import { ensureRun } from '../runs.ts';
import { responseFor } from '../thrown.ts';
import { NodeGuardedRequest } from './guarded-request.ts';
import type { NodeRequest } from './request.ts';
import { type NodeResponse, send } from './response.ts';

export interface IdempotentListenerOptions<Request, Response>
  extends HttpIdempotencyOptions<[request: Request, response: Response]> {
  /** Answers an error of the handler or of the service. By default it is printed, and the client gets its 4xx status or 500. */
  readonly onError?: ((error: unknown, request: Request, response: Response) => void) | undefined;
}

/**
 * Wraps a listener of `node:http`, so that it runs once for each `Idempotency-Key`, and its response is replayed.
 * @throws BadInputError for an invalid option.
 * @example
 * createServer(idempotentListener(registers, { scope: 'payments', callerOf }, pay)).listen(3000);
 */
export function idempotentListener<
  Request extends NodeRequest = NodeRequest,
  Response extends NodeResponse = NodeResponse,
>(
  registers: Registers,
  options: IdempotentListenerOptions<Request, Response>,
  handler: (request: Request, response: Response, run: IdempotentRun) => unknown,
): (request: Request, response: Response) => void {
  const guard = new Guard(registers, options);
  const { onError = answerWithStatus } = options;
  assertFunction('handler', handler);
  assertFunction('onError', onError);
  const listen = async (request: Request, response: Response) => {
    let handling: Promise<unknown> | undefined;
    const handle = async (run: IdempotentRun) => await handler(request, response, run);
    const guarded = new NodeGuardedRequest(request, response);
    const isAnswered = await guarded.serve(guard, (attempt, run) => {
      handling = handle(run).catch((error: unknown) =>
        guarded.awaitsPageFor(error) ? onError(error, request, response) : Promise.reject(error),
      );
      handling.catch((error: unknown) => attempt.fail(error));
      attempt.watch(handling);
    });
    if (!isAnswered) await handle(ensureRun(request));
    // A handler can still fail after the end of its response.
    else await handling;
  };
  return (request, response) => void listen(request, response).catch((error) => onError(error, request, response));
}

function answerWithStatus(error: unknown, _: NodeRequest, response: NodeResponse): void {
  console.error(error);
  if (response.writableEnded) return;
  if (response.headersSent) response.destroy();
  else {
    const { status } = responseFor(error);
    try {
      Object.assign(response, { statusCode: status >= 400 && status < 500 ? status : 500 }).end();
    } catch {
      // Node refuses the head that the handler has left.
      send(response, { status: 500, statusText: '', headers: [], body: new Uint8Array() });
    }
  }
}
