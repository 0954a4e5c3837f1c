import type { Registers } from '../../../index.ts';
import { type Body, bodyIsGone } from '../bodies.ts';
import type { Exchange } from '../exchange.ts';
import { Guard } from '../guard.ts';
import { Layers } from '../layers.ts';
import type { HttpIdempotencyOptions } from '../options.ts';
import type { Answer } from '../responses.ts';
import { ensureRun } from '../runs.ts';
import type { FullContext, HonoContext } from './hono-context.ts';
import { HonoGuardedRequest, NoResponse, setResponse } from './hono-guarded-request.ts';
import { assertWatchable } from './hono-internals.ts';
import { hideAbort, identityOf, peekAtRequest } from './request.ts';

/**
 * Returns middleware for Hono that runs what follows it once for each `Idempotency-Key`, and replays its response.
 * @throws BadInputError for an invalid option.
 * @example
 * app.post('/payments', honoIdempotency(registers, { scope: 'payments', callerOf }), pay);
 */
export function honoIdempotency<Context extends HonoContext = HonoContext>(
  registers: Registers,
  options: HttpIdempotencyOptions<[context: Context]>,
): (context: Context, next: () => Promise<void>) => Promise<void> {
  const guard = new Guard(registers, options);
  return async (context, next) => {
    try {
      // After a timeout the middleware returns, while the guard goes on waiting for the handler.
      const answer = await new Promise<Answer | 'answered' | undefined>((resolve, reject) => {
        const exchange = exchangeOf(context, next, () => resolve('answered'));
        guard.answer(exchange).then((given) => resolve(exchange.isAnswered() ? 'answered' : given), reject);
      });
      if (answer === undefined) {
        ensureRun(context, identityOf(context.req.raw));
        await next();
      } else if (answer !== 'answered') setResponse(context, answer);
    } catch (error) {
      // Hono has already turned the error of a handler into a response.
      if (error !== context.error && !(error instanceof NoResponse)) throw error;
    }
  };
}

function exchangeOf<Context extends FullContext>(
  context: Context,
  next: () => Promise<void>,
  onAnswered: () => void,
): Exchange<[Context]> {
  const { raw } = context.req;
  const identities = [context, identityOf(raw)];
  const wasFinalized = context.finalized;
  let body: Body | undefined;
  let hasRun = false;
  return {
    identities,
    method: raw.method,
    url: raw.url,
    keyHeader: context.req.header('Idempotency-Key'),
    rawHeaders: context.env?.incoming?.rawHeaders,
    presetHeaders: () => [...context.newResponse(null).headers],
    isAnswered: () => !hasRun && context.finalized !== wasFinalized,
    args: () => [context],
    async buffer(bytesMax) {
      assertWatchable(context);
      body = await peekAtRequest(raw, bytesMax);
    },
    body: () => body ?? cachedBodyOf(context.req),
    run(_, attempt, isAnswer) {
      hasRun = true;
      hideAbort(raw, attempt);
      const guarded = new HonoGuardedRequest(context, attempt, new Layers(identities));
      attempt.respond(guarded.run(() => withoutCompression(raw.headers, next), isAnswer, onAnswered));
      return attempt.outcome;
    },
  };
}

/** Returns a body that a validator has read. Hono keeps it in the form in which it was first asked for. */
async function cachedBodyOf(request: HonoContext['req']): Promise<Body> {
  const [form] = Object.keys(request.bodyCache);
  if (form === undefined) throw bodyIsGone();
  if (form === 'formData') return { parsed: await request.formData() };
  return { bytes: new Uint8Array(await request.arrayBuffer()), type: request.header('Content-Type') };
}

/** Keeps later middleware from compressing a response, which a retry may not accept in that encoding. */
async function withoutCompression(headers: Headers, run: () => Promise<void>): Promise<void> {
  const accepted = headers.get('Accept-Encoding');
  if (accepted === null) return await run();
  try {
    headers.set('Accept-Encoding', 'identity');
  } catch {
    return await run(); // Some runtimes do not let a request change.
  }
  await run().finally(() => headers.set('Accept-Encoding', accepted));
}
