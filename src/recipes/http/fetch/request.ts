import type { Attempt } from '../attempt.ts';
import type { Body } from '../bodies.ts';
import { isInLayerOf } from '../layers.ts';
import { Abandoned, BodyTooLarge } from '../problems.ts';
import { joinBytes } from '../responses.ts';

/** Returns a copy that holds nothing of the body, and fails with this error if that is read. */
export function copyWithoutBody({ url, method, headers, signal }: Request, error: unknown): Request {
  const body = new ReadableStream({ pull: (stream) => stream.error(error) }, { highWaterMark: 0 });
  return new Request(url, { method, headers, signal, body, duplex: 'half' });
}

const identities = new WeakMap<Request, object>();

/** Returns an object that stands for one delivery of a request. A program may send the same `Request` again as a retry. */
export function identityOf(request: Request): object {
  const known = identities.get(request);
  const identity = known !== undefined && isInLayerOf(known) ? known : {};
  identities.set(request, identity);
  return identity;
}

/** Gives a request a signal that tells the handler of its client's disconnect only once its attempt is over. */
export function hideAbort(request: Request, attempt: Attempt): void {
  const [{ signal }, late] = [request, new AbortController()];
  const earlier = Object.getOwnPropertyDescriptor(request, 'signal');
  // A deadline is the service's own wish.
  const pass = () => late.abort(signal.reason);
  const passDeadline = () => signal.reason?.name === 'TimeoutError' && pass();
  const follow = (act: () => unknown) => (signal.aborted ? act() : signal.addEventListener('abort', act));
  follow(passDeadline);
  Reflect.defineProperty(request, 'signal', { configurable: true, value: late.signal });
  void attempt.over.then(() => {
    if (earlier === undefined) Reflect.deleteProperty(request, 'signal');
    else Reflect.defineProperty(request, 'signal', earlier);
    follow(pass);
  });
}

export function isUnread(request: Request): boolean {
  return !request.bodyUsed && request.body?.locked !== true;
}

/**
 * Reads a copy of a `Request` of the Fetch standard. Returns undefined if its body was read before.
 * @throws BodyTooLarge, Abandoned
 */
export async function peekAtRequest(request: Request, bytesMax: number): Promise<Body | undefined> {
  if (!isUnread(request)) return undefined;
  if (Number(request.headers.get('Content-Length')) > bytesMax) throw new BodyTooLarge(bytesMax);
  const reader = request.clone().body?.getReader();
  const chunks: Uint8Array[] = [];
  let length = 0;
  for (let read = await reader?.read(); read?.done === false; read = await reader?.read()) {
    length += read.value.length;
    if (length > bytesMax) {
      // The copy would otherwise collect all that the handler reads.
      reader?.cancel().catch(() => undefined);
      throw new BodyTooLarge(bytesMax);
    }
    chunks.push(read.value);
  }
  // HTTP/2 ends a body that broke off like a whole one.
  if (reader && request.signal.aborted && `${length}` !== request.headers.get('Content-Length')) throw new Abandoned();
  return { bytes: joinBytes(chunks), type: request.headers.get('Content-Type') ?? undefined };
}
