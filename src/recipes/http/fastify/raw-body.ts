import type { NodeRequest } from '../node/request.ts';

/** A larger body is compared as its parser and validators leave it. Fastify's default limit is 1 MiB. */
const RAW_BYTES_MAX = 16_777_216;

const CHUNKS = Symbol('stele.chunks');
type Tapped = NodeRequest & { [CHUNKS]?: Uint8Array[] | undefined; emit?(...args: unknown[]): boolean };

/** Keeps the bytes that a parser reads, because a validator may add values that differ in a retry. */
export function tapBody(request: Tapped): void {
  const { emit } = request;
  if (CHUNKS in request || request.readableDidRead || /^multipart\//i.test(`${request.headers['content-type']}`))
    return;
  let length = 0;
  request[CHUNKS] = [];
  // A listener for `data` would start the flow, and the parser could miss the beginning.
  request.emit = (...args) => {
    if (args[0] === 'data') {
      const chunk = args[1] as Uint8Array | string;
      length += chunk.length;
      if (length > RAW_BYTES_MAX) request[CHUNKS] = undefined;
      request[CHUNKS]?.push(typeof chunk === 'string' ? Buffer.from(chunk) : chunk);
    }
    return emit?.apply(request, args) ?? false;
  };
}

/** Returns the bytes that were read so far, and keeps no more. */
export function takeTappedBody(request: Tapped): Uint8Array | undefined {
  const chunks = request[CHUNKS];
  request[CHUNKS] = undefined;
  return chunks && (chunks.length === 1 ? chunks[0] : Buffer.concat(chunks));
}
