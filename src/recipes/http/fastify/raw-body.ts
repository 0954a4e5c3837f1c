import type { NodeRequest } from '../node/request.ts';
import { isFileless, type Parsed } from '../node/uploads.ts';
import { override } from '../override.ts';

/** A larger body is compared as its parser and validators leave it. Fastify's default limit is 1 MiB. */
const RAW_BYTES_MAX = 16_777_216;

const CHUNKS = Symbol('stele.chunks');
const IS_FILELESS = Symbol('stele.isFileless');
type Tapped = NodeRequest & {
  [IS_FILELESS]?: boolean;
  [CHUNKS]?: Uint8Array[] | undefined;
  emit?(...args: unknown[]): boolean;
};

/** Keeps the bytes that a parser reads, because a validator may add values that differ in a retry, or a parser hide a file. */
export function tapBody(request: Tapped): void {
  const { emit } = request;
  if (CHUNKS in request || request.readableDidRead) return;
  let length = 0;
  request[CHUNKS] = [];
  // A listener for `data` would start the flow, and the parser could miss the beginning.
  override(request, 'emit', (...args) => {
    if (args[0] === 'data') {
      const chunk = args[1] as Uint8Array | string;
      length += chunk.length;
      if (length > RAW_BYTES_MAX) request[CHUNKS] = undefined;
      request[CHUNKS]?.push(typeof chunk === 'string' ? Buffer.from(chunk) : chunk);
    }
    return emit?.apply(request, args) ?? false;
  });
}

/** Returns the bytes that were read so far, and keeps no more. Of a form, it only tells whether they rule out a file. */
export function takeTappedBody(request: Tapped): Pick<Parsed, 'rawBody' | 'isFileless'> {
  const chunks = request[CHUNKS];
  request[CHUNKS] = undefined;
  const bytes = chunks && (chunks.length === 1 ? chunks[0] : Buffer.concat(chunks));
  if (!/^multipart\//i.test(`${request.headers['content-type']}`)) return { rawBody: bytes };
  // A plugin with another scope asks again.
  request[IS_FILELESS] ??= bytes !== undefined && isFileless(bytes, request.headers);
  return { isFileless: request[IS_FILELESS] };
}
