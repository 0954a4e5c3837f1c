import { isBytes, tagOf } from '../../idempotent/fingerprint.ts';
import { isTimeoutStatus } from '../attempt.ts';
import { type Answer, type HeaderPairs, type HttpResponse, joinBytes } from '../responses.ts';
import {
  type Head,
  type HeaderValues,
  headOf,
  type NodeResponse,
  pairsOf,
  spareResponse,
  valuesOf,
} from './response.ts';

type Callback = () => void;
const FLAGS = ['headersSent', 'writableEnded'] as const;

/** The user of a capture. */
export interface CaptureListener {
  /** Returns whether the handler is the one who is writing. */
  isHandler(): boolean;
  /** Returns whether other middleware would have turned a chunk into bytes before Node sees it. */
  isConverted(chunk: unknown): boolean;
  onHead?(): void;
  /** @param isOwn whether the handler began the response. */
  onEnd(response: Answer, isOwn: boolean): void;
  /** Gets an error of unknown origin, which came in the middle of the handler's response and was not sent. */
  onIntrusion?(response: HttpResponse): void;
  /** Learns of the end of a response that was not captured. */
  onPassedEnd?(): void;
}

/** Collects what is written to a response, and sends nothing until `restore` is called. */
export class Capture {
  readonly #response: NodeResponse;
  readonly #methods: Pick<NodeResponse, 'writeHead' | 'write' | 'end' | 'flushHeaders'>;
  readonly #listener: CaptureListener;
  readonly #chunks: Uint8Array[] = [];
  /** `bypassed`: it was restored before anything was written. */
  #state: 'new' | 'begun' | 'ended' | 'bypassed' = 'new';
  #head: Head | undefined;
  #isOwn = false;

  constructor(response: NodeResponse, listener: CaptureListener) {
    const { writeHead, write, end, flushHeaders } = response;
    this.#response = response;
    this.#methods = { writeHead, write, end, ...(flushHeaders && { flushHeaders }) };
    this.#listener = listener;
    const replace =
      (original: unknown, captured: (args: unknown[]) => unknown) =>
      (...args: unknown[]) =>
        this.#state === 'bypassed' ? Reflect.apply(original as Callback, response, args) : captured.call(this, args);
    const passEnd = (...args: unknown[]) => {
      const result = Reflect.apply(end, response, args);
      listener.onPassedEnd?.();
      return result;
    };
    Object.assign(response, {
      writeHead: replace(writeHead, this.#writeHead),
      write: replace(write, this.#write),
      end: replace(passEnd, this.#end),
      flushHeaders: replace(flushHeaders, this.#begin),
    });
  }

  get hasBegun(): boolean {
    return this.#head !== undefined;
  }

  /** Lets the response be sent. The wrappers of later middleware stay in place if they have not done their work yet. */
  restore(): void {
    this.#state = this.hasBegun ? 'ended' : 'bypassed';
    if (!this.hasBegun) return;
    Object.assign(this.#response, this.#methods);
    for (const flag of FLAGS) Reflect.deleteProperty(this.#response, flag);
  }

  #writeHead([status, ...rest]: unknown[]): NodeResponse {
    const response = this.#response;
    if (!(Number(status) >= 200 && Number(status) <= 599)) throw new RangeError(`Invalid status code: ${status}`);
    response.statusCode = Number(status);
    if (this.#state !== 'new') return response;
    if (typeof rest[0] === 'string') response.statusMessage = rest[0];
    const given = rest.find((one) => typeof one === 'object' && one !== null) ?? {};
    for (const [name, value] of valuesOf(pairsGiven(given))) response.setHeader(name, value);
    const head = headOf(response);
    // Node's error for an invalid status text belongs to the writer, and must come before the response is stored.
    if (head.statusText) spareResponse({}, { ...head, headers: [] }).writeHead(head.status);
    this.#state = 'begun';
    this.#head = head;
    this.#isOwn = this.#listener.isHandler();
    // Frameworks look at these before they send a response of their own.
    Object.defineProperties(response, {
      headersSent: { configurable: true, value: true },
      writableEnded: { configurable: true, get: () => this.#state === 'ended' },
    });
    this.#listener.onHead?.();
    return response;
  }

  /** Calls `writeHead` as Node does, because later middleware wraps it to add headers. */
  #begin(): void {
    if (this.#state === 'new') this.#response.writeHead(this.#response.statusCode);
  }

  /** Returns whether a timeout is writing into the middle of the handler's response. */
  #isIntruder(): boolean {
    const { statusCode } = this.#response;
    return (
      this.#isOwn && statusCode !== this.#head?.status && isTimeoutStatus(statusCode) && !this.#listener.isHandler()
    );
  }

  #write([chunk, ...rest]: unknown[]): boolean {
    const isValid = typeof chunk === 'string' || isBytes(chunk) || this.#listener.isConverted(chunk);
    // Node throws its own error for any other chunk.
    if (!isValid) spareResponse({}).write(chunk as never);
    const bytes = bytesIn(chunk, rest[0]);
    this.#begin();
    if (this.#state === 'begun' && !this.#isIntruder()) this.#chunks.push(bytes);
    void Promise.resolve().then(callbackIn(rest));
    return true;
  }

  #end(args: unknown[]): NodeResponse {
    const response = this.#response;
    if (this.#state === 'ended') return response;
    if (this.#isIntruder()) {
      this.#listener.onIntrusion?.({ status: response.statusCode, statusText: '', headers: [], body: Buffer.of() });
      return response;
    }
    const [chunk, encoding] = args;
    const isOnePiece = this.#chunks.length === 0;
    // `compression` measures a body that comes in one piece, which throws for an array.
    const isMeasured = Array.isArray(chunk) && !this.hasBegun && !response.getHeaders()['content-length'];
    if (isMeasured && this.#listener.isConverted(chunk)) Buffer.byteLength(chunk as never);
    if (chunk && typeof chunk !== 'function') this.#write([chunk, typeof encoding === 'string' ? encoding : undefined]);
    this.#begin();
    const callback = callbackIn(args);
    if (callback !== undefined) response.once('finish', callback);
    this.#state = 'ended';
    this.#listener.onEnd(
      { ...(this.#head ?? headOf(response)), body: joinBytes(this.#chunks), isOnePiece },
      this.#isOwn,
    );
    return response;
  }
}

/** Tells which chunks other middleware accepts. `compression`, which adds `flush`, passes them all to `Buffer.from`. */
export function conversionsOf(response: NodeResponse): CaptureListener['isConverted'] {
  // An unknown wrapper may accept binary data too, and refusing it would fail a handler whose work is done.
  const isWrapped = Object.hasOwn(response, 'write') || Object.hasOwn(response, 'end');
  return (chunk) => 'flush' in response || (isWrapped && (ArrayBuffer.isView(chunk) || tagOf(chunk) === 'ArrayBuffer'));
}

const callbackIn = (args: unknown[]) => args.find((one): one is Callback => typeof one === 'function');

/** Copies a chunk, because a writer may use its buffer again. */
function bytesIn(chunk: unknown, encoding: unknown): Uint8Array {
  if (typeof chunk !== 'string') return Buffer.from(isBytes(chunk) ? chunk : Buffer.from(chunk as never));
  return Buffer.from(chunk, typeof encoding === 'string' ? (encoding as 'utf8') : undefined);
}

/** Reads the headers of `writeHead`: an object, a list of pairs, or a list in which names and values alternate. */
function pairsGiven(given: object): HeaderPairs {
  if (!Array.isArray(given)) return pairsOf(given as HeaderValues);
  const list = Array.isArray(given[0]) ? given.flat() : given;
  return list.flatMap((name, index) => (index % 2 === 0 ? pairsOf({ [name]: list[index + 1] }) : []));
}
