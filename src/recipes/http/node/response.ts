import type { HeaderPairs, HttpResponse } from '../responses.ts';

export type Head = Omit<HttpResponse, 'body'>;
export type HeaderValues = Record<string, number | string | readonly string[] | undefined>;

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
  end(chunk?: Uint8Array | string): unknown;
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
function setHeaders(response: NodeResponse, pairs: HeaderPairs): void {
  const [present, wanted] = [response.getHeaders(), valuesOf(pairs)];
  for (const name of Object.keys(present)) if (!wanted.has(name)) response.removeHeader(name);
  for (const [name, value] of wanted) if (String(present[name]) !== String(value)) response.setHeader(name, value);
}

export function headOf(response: NodeResponse): Head {
  const statusText = (isHttp1(response) && response.statusMessage) || '';
  return { status: response.statusCode, statusText, headers: pairsOf(response.getHeaders()) };
}

export function setHead(response: NodeResponse, { status, statusText, headers }: Head): void {
  setHeaders(response, headers);
  response.statusCode = status;
  if (isHttp1(response)) response.statusMessage = statusText;
}

export function send(response: NodeResponse, answer: HttpResponse): void {
  setHead(response, answer);
  // Loggers that wrap `end` call `toString` on the body.
  response.end(bufferOf(answer.body));
}

export const bufferOf = (bytes: Uint8Array): Uint8Array => Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);

/** Returns a response without a connection. */
export function spareResponse(request: object, head?: Head): NodeResponse & { emit(event: string): unknown } {
  const spare = new (process.getBuiltinModule('node:http').ServerResponse)(request as never);
  if (head !== undefined) setHead(spare, head);
  return spare;
}

/** HTTP/2 has no status text, and Node warns of each use. */
const isHttp1 = (response: NodeResponse) => !('stream' in response);
