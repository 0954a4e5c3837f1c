import type { Registers } from '../../index.ts';
import { type Body, bodyIsGone } from './bodies.ts';
import { peekAtRequest } from './fetch-request.ts';
import { Guard } from './guard.ts';
import type { HttpIdempotencyOptions } from './options.ts';
import { readResponse, toResponse } from './responses.ts';
import { setRun } from './runs.ts';

/** The part of Hono's `Context` that the middleware uses. */
export interface HonoContext {
  readonly req: {
    readonly raw: Request;
    readonly bodyCache: object;
    header(name: string): string | undefined;
    arrayBuffer(): Promise<ArrayBuffer>;
    formData(): Promise<FormData>;
  };
  readonly error: Error | undefined;
  get res(): Response;
  set res(response: Response | undefined);
  newResponse(body: null): Response;
}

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
    const { raw } = context.req;
    let body: Body | undefined;
    const answering = guard.answer({
      method: raw.method,
      url: raw.url,
      keyHeader: context.req.header('Idempotency-Key'),
      presetHeaders: [...context.newResponse(null).headers],
      args: () => [context],
      async buffer(bytesMax) {
        body = await peekAtRequest(raw, bytesMax);
      },
      body: () => body ?? cachedBodyOf(context.req),
      async run(run) {
        setRun(context, run);
        await withoutCompression(raw.headers, next);
        if (context.error !== undefined) throw context.error;
        return await readResponse(context.res);
      },
    });
    try {
      const answer = await answering;
      if (answer === undefined) {
        setRun(context);
        return await next();
      }
      // Hono would merge the headers of the response that it has into the new one.
      context.res = undefined;
      context.res = toResponse(answer);
    } catch (error) {
      // Hono has already turned the error of a handler into a response.
      if (error !== context.error) throw error;
    }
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
