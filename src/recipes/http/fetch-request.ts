import type { Body } from './bodies.ts';
import { BodyTooLarge } from './problems.ts';
import { joinBytes } from './responses.ts';

/** Node 22.12 cancels the body of a request when a copy of it is garbage collected, so copies live as long as it. */
const copies = new WeakMap<Request, Request[]>();

export function copyOf(request: Request): Request {
  const copy = request.clone();
  copies.set(request, [...(copies.get(request) ?? []), copy]);
  return copy;
}

export function isUnread(request: Request): boolean {
  return !request.bodyUsed && request.body?.locked !== true;
}

/**
 * Reads a copy of a `Request` of the Fetch standard. Returns undefined if its body was read before.
 * @throws BodyTooLarge
 */
export async function peekAtRequest(request: Request, bytesMax: number): Promise<Body | undefined> {
  if (!isUnread(request)) return undefined;
  if (Number(request.headers.get('Content-Length')) > bytesMax) throw new BodyTooLarge(bytesMax);
  const reader = copyOf(request).body?.getReader();
  const chunks: Uint8Array[] = [];
  let length = 0;
  for (let read = await reader?.read(); read?.done === false; read = await reader?.read()) {
    length += read.value.length;
    if (length > bytesMax) throw new BodyTooLarge(bytesMax);
    chunks.push(read.value);
  }
  return { bytes: joinBytes(chunks), type: request.headers.get('Content-Type') ?? undefined };
}
