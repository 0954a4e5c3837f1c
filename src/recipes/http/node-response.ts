import { type HeaderPairs, type HttpResponse, joinBytes, withoutHopByHop } from './responses.ts';

type HeaderValues = Record<string, number | string | readonly string[] | undefined>;

/** The part of a `ServerResponse` that the middleware uses. */
export interface NodeResponse {
  statusCode: number;
  statusMessage: string;
  readonly headersSent: boolean;
  readonly writableEnded: boolean;
  getHeaders(): HeaderValues;
  setHeader(name: string, value: string | string[]): unknown;
  removeHeader(name: string): void;
  writeHead(status: number): unknown;
  write(chunk: Uint8Array): unknown;
  end(chunk?: Uint8Array): unknown;
  flushHeaders?(): void;
  once(event: string, listener: () => void): unknown;
  destroy(): unknown;
}

export function pairsOf(headers: HeaderValues): HeaderPairs {
  const pairs: HeaderPairs = [];
  for (const [name, values] of Object.entries(headers)) {
    for (const value of Array.isArray(values) ? values : [values]) {
      if (value !== undefined) pairs.push([name.toLowerCase(), String(value)]);
    }
  }
  return pairs;
}

/** Joins the values of each header. */
export function valuesOf(pairs: HeaderPairs): Map<string, string | string[]> {
  const values = new Map<string, string | string[]>();
  for (const [name, value] of pairs)
    values.set(name, values.has(name) ? [values.get(name) ?? [], value].flat() : value);
  return values;
}

/** Gives a response exactly these headers. Those that it already has keep the spelling of their names. */
export function setHeaders(response: NodeResponse, pairs: HeaderPairs): void {
  const [present, wanted] = [response.getHeaders(), valuesOf(pairs)];
  for (const name of Object.keys(present)) if (!wanted.has(name)) response.removeHeader(name);
  for (const [name, value] of wanted) if (String(present[name]) !== String(value)) response.setHeader(name, value);
}

export function send(response: NodeResponse, { status, statusText, headers, body }: HttpResponse): void {
  setHeaders(response, headers);
  response.statusCode = status;
  if (statusText !== '' || isHttp1(response)) response.statusMessage = statusText;
  response.end(body);
}

/** HTTP/2 has no status text, and Node warns of each use. */
const isHttp1 = (response: NodeResponse) => !('stream' in response);

type Callback = () => void;
const FLAGS = ['headersSent', 'writableEnded'] as const;

/** Collects what a handler writes to a response, and sends nothing until `restore` is called. */
export class Capture {
  readonly #response: NodeResponse;
  readonly #methods: Pick<NodeResponse, 'writeHead' | 'write' | 'end' | 'flushHeaders'>;
  readonly #onEnd: (response: HttpResponse) => void;
  readonly #chunks: Uint8Array[] = [];
  #state: 'new' | 'begun' | 'ended' = 'new';

  constructor(response: NodeResponse, onEnd: (response: HttpResponse) => void) {
    const { writeHead, write, end, flushHeaders } = response;
    this.#response = response;
    this.#methods = { writeHead, write, end, ...(flushHeaders && { flushHeaders }) };
    this.#onEnd = onEnd;
    Object.assign(response, {
      writeHead: (...args: unknown[]) => this.#writeHead(args),
      write: (...args: unknown[]) => this.#write(args),
      end: (...args: unknown[]) => this.#end(args),
      flushHeaders: () => this.#begin(),
    });
  }

  /** Gives the response its own methods back. */
  restore(): void {
    Object.assign(this.#response, this.#methods);
    if (this.#state !== 'new') for (const flag of FLAGS) Reflect.deleteProperty(this.#response, flag);
    this.#state = 'ended';
  }

  #writeHead([status, ...rest]: unknown[]): NodeResponse {
    const response = this.#response;
    if (this.#state !== 'new') return response;
    if (!(Number(status) >= 200 && Number(status) <= 599)) throw new RangeError(`Invalid status code: ${status}`);
    response.statusCode = Number(status);
    if (typeof rest[0] === 'string') response.statusMessage = rest[0];
    const given = rest.find((one) => typeof one === 'object' && one !== null) ?? {};
    for (const [name, value] of valuesOf(pairsGiven(given))) response.setHeader(name, value);
    this.#state = 'begun';
    // Frameworks look at these before they send a response of their own.
    Object.defineProperties(response, {
      headersSent: { configurable: true, value: true },
      writableEnded: { configurable: true, get: () => this.#state === 'ended' },
    });
    return response;
  }

  /** Calls `writeHead` as Node does, because later middleware wraps it to add headers. */
  #begin(): void {
    if (this.#state === 'new') this.#response.writeHead(this.#response.statusCode);
  }

  #write([chunk, ...rest]: unknown[]): boolean {
    this.#begin();
    if (this.#state === 'begun') this.#chunks.push(bytesIn(chunk, rest[0]));
    void Promise.resolve().then(callbackIn(rest));
    return true;
  }

  #end(args: unknown[]): NodeResponse {
    const response = this.#response;
    if (this.#state === 'ended') return response;
    const [chunk, encoding] = args;
    if (chunk && typeof chunk !== 'function') this.#write([chunk, typeof encoding === 'string' ? encoding : undefined]);
    this.#begin();
    const callback = callbackIn(args);
    if (callback !== undefined) response.once('finish', callback);
    this.#state = 'ended';
    const { statusCode: status } = response;
    this.#onEnd({
      status,
      statusText: (isHttp1(response) && response.statusMessage) || '',
      headers: withoutHopByHop(pairsOf(response.getHeaders())),
      body: joinBytes(this.#chunks),
    });
    return response;
  }
}

const callbackIn = (args: unknown[]) => args.find((one): one is Callback => typeof one === 'function');

/** Copies a chunk, because a writer may use its buffer again. */
function bytesIn(chunk: unknown, encoding: unknown): Uint8Array {
  if (typeof chunk !== 'string') return Buffer.from(chunk as Uint8Array);
  return Buffer.from(chunk, typeof encoding === 'string' ? (encoding as 'utf8') : undefined);
}

/** Reads the headers of `writeHead`: an object, a list of pairs, or a list in which names and values alternate. */
function pairsGiven(given: object): HeaderPairs {
  if (!Array.isArray(given)) return pairsOf(given as HeaderValues);
  const list = Array.isArray(given[0]) ? given.flat() : given;
  return list.flatMap((name, index) => (index % 2 === 0 ? pairsOf({ [name]: list[index + 1] }) : []));
}
