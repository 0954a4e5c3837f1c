import { isBytes } from '../../idempotent/fingerprint.ts';
import { type Body, bodyIsGone, filesAreHidden } from '../bodies.ts';
import { Abandoned, BodyTooLarge } from '../problems.ts';
import type { NodeRequest } from './request.ts';
import { formIn, mayLackFile, type Parsed } from './uploads.ts';

/** What requests of Node have beyond `NodeRequest`, which a test double may lack. */
interface Incoming extends NodeRequest {
  readonly aborted?: boolean;
  readonly readableFlowing?: boolean | null;
  readonly readableEncoding?: 'utf8' | null;
  readonly _readableState?: { readonly ended: boolean };
  unshift(chunk: Uint8Array | string, encoding?: string): void;
  rawListeners?(event: string): (() => void)[];
  pause?(): unknown;
  resume?(): unknown;
}

/** A function of the options may be waiting for an earlier listener, which gets the body after this time. */
const HOLD_MS_MAX = 1_000;

/** The bodies that were read and put back, for a second idempotency middleware. */
const peeked = new WeakMap<object, Uint8Array>();

/** Finds out what the body of a request of Node is, and leaves it as later middleware expects it. */
export class RequestBody {
  readonly #request: Incoming;
  /** Earlier listeners for `data`. They wait, because a flowing body would be gone before a later parser starts. */
  #listeners: (() => void)[] | undefined;
  #holdTimer: ReturnType<typeof setTimeout> | undefined;

  constructor(request: NodeRequest) {
    this.#request = request;
  }

  /** Reads the body, unless somebody else has. @throws BodyTooLarge, Abandoned */
  async buffer(bytesMax: number): Promise<void> {
    const request = this.#request;
    if (request.readableDidRead || request.readableEnded) {
      // HTTP/2 ends a body that broke off like a whole one, which a parser can only notice by its length.
      if (request.aborted && !(request.readableDidRead && 'content-length' in request.headers) && mayHaveBody(request))
        throw new Abandoned();
      return;
    }
    if (request.readableFlowing) {
      this.#listeners = request.rawListeners?.('data') ?? [];
      for (const listener of this.#listeners) request.off('data', listener);
      request.pause?.();
    }
    try {
      peeked.set(request, await peek(request, bytesMax));
    } finally {
      if (this.#listeners !== undefined) this.#holdTimer = setTimeout(() => this.resume(), HOLD_MS_MAX);
    }
  }

  /** Gives the body back to earlier listeners. */
  resume(): void {
    if (this.#listeners === undefined) return;
    clearTimeout(this.#holdTimer);
    for (const listener of this.#listeners) this.#request.on('data', listener);
    this.#listeners = undefined;
    this.#request.resume?.();
  }

  /** Whether Node has dropped a body that was put back, because its client has left. */
  get isDropped(): boolean {
    const request = this.#request;
    return Boolean(peeked.get(request)?.length && (request.aborted || (request.destroyed && !request.readableEnded)));
  }

  /** Returns the bytes, or what a parser has made of them. @throws BadInputError if neither is complete. */
  read(parsed: Parsed): Body {
    const request = this.#request;
    clearTimeout(this.#holdTimer);
    const type = request.headers['content-type']?.toString() ?? '';
    const isParsed = parsed.body !== undefined && !isPlaceholder(request, parsed, type);
    const bytes = request.readableDidRead ? peeked.get(request) : new Uint8Array();
    if (bytes !== undefined && (bytes.length === 0 || !(isParsed && request.readableEnded))) return { bytes, type };
    const raw = rawBodyIn(request, parsed);
    const isForm = /^multipart\//i.test(type);
    if (isParsed && !isForm) return { parsed: parsed.body, raw };
    if (isParsed && !mayLackFile(parsed, request, raw)) return { parsed: formIn(parsed), raw };
    if (raw === undefined) throw isParsed ? filesAreHidden() : bodyIsGone();
    return { bytes: raw, type, isRawBody: true };
  }
}

/** Returns whether the last byte of a body is in the buffer of its stream. No public property says so for HTTP/2. */
export function hasArrived(request: Incoming): boolean {
  return request._readableState?.ended === true;
}

function mayHaveBody(request: Incoming & { readonly stream?: { readonly endAfterHeaders: boolean } }): boolean {
  const { headers, stream } = request;
  if ('content-length' in headers) return Number(headers['content-length']) > 0;
  return stream === undefined ? 'transfer-encoding' in headers : !stream.endAfterHeaders;
}

/** Reads a body, and puts it back before the stream has ended, so that the handler or a parser can still read it. */
async function peek(request: Incoming, bytesMax: number): Promise<Uint8Array> {
  if (Number(request.headers['content-length']) > bytesMax) throw new BodyTooLarge(bytesMax);
  const chunks: Uint8Array[] = [];
  let length = 0;
  // Lets Node parse the rest of the packet first: a listener for `readable` ends a stream that turns out to be empty.
  await undefined;
  while (length <= bytesMax && (request.readableLength > 0 || !hasArrived(request))) {
    if (request.destroyed) throw new Abandoned();
    if (request.readableLength === 0) await untilReadable(request);
    else {
      const chunk = buffered(request);
      chunks.push(chunk);
      length += chunk.length;
    }
  }
  if (request.aborted && mayHaveBody(request)) throw new Abandoned();
  const bytes = Buffer.concat(chunks);
  if (length > 0) putBack(request, bytes);
  if (length > bytesMax) throw new BodyTooLarge(bytesMax);
  return bytes;
}

/** Returns the bytes in the buffer of the stream, which holds text after `setEncoding`. */
function buffered(request: Incoming): Uint8Array {
  const chunk: Uint8Array | string = request.read() ?? '';
  return typeof chunk === 'string' ? Buffer.from(chunk, request.readableEncoding ?? undefined) : chunk;
}

function putBack(request: Incoming, bytes: Buffer): void {
  const encoding = request.readableEncoding ?? undefined;
  request.unshift(encoding ? bytes.toString(encoding) : bytes, encoding);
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

/** Recognizes an empty `body` that says nothing, such as the one that the parsers of Express 4 leave for other types. */
function isPlaceholder(request: NodeRequest, { body, file, files }: Parsed, type: string): boolean {
  if (!isEmpty(body) || '_body' in request || file !== undefined || !isEmpty(files ?? null)) return false;
  if (/json/i.test(type) && Number(request.headers['content-length']) === JSON.stringify(body).length) return false;
  // multer makes an object without a prototype, also of an empty form.
  if (body !== null && body !== '' && Object.getPrototypeOf(body) === null) return false;
  const isExpress4 = 'param' in request;
  return isExpress4 || !/^application\/(json|x-www-form-urlencoded)\s*(;|$)/i.test(type);
}

function isEmpty(value: unknown): boolean {
  if (value === null || value === '') return true;
  if (typeof value !== 'object' || Symbol.toStringTag in value || 'toJSON' in value) return false;
  for (const _ in value) return false;
  return true;
}

/** Returns the bytes that a parser has kept in `rawBody`, if they are all there. */
function rawBodyIn(request: NodeRequest, { rawBody }: Parsed): Uint8Array | undefined {
  const bytes = typeof rawBody === 'string' ? Buffer.from(rawBody) : rawBody;
  if (!isBytes(bytes) || bytes.length === 0 || !request.readableEnded) return undefined;
  return bytes.length === Number(request.headers['content-length'] ?? bytes.length) ? bytes : undefined;
}
