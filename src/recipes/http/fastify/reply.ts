import { isBytes, tagOf } from '../../idempotent/fingerprint.ts';
import type { NodeRequest } from '../node/request.ts';
import { bufferOf, type NodeResponse, pairsOf, valuesOf } from '../node/response.ts';
import { type Answer, type HeaderPairs, joinBytes, overlaid, readResponse } from '../responses.ts';

/** The part of a `FastifyRequest` that the plugin uses. */
export interface FastifyRequestLike {
  readonly raw: NodeRequest;
  readonly headers: NodeRequest['headers'];
  readonly originalUrl: string;
  readonly body: unknown;
  readonly is404: boolean;
  readonly routeOptions: { readonly config: object };
}

/** The part of a `FastifyReply` that the plugin uses. */
export interface Reply {
  readonly raw: NodeResponse;
  readonly statusCode: number;
  readonly sent: boolean;
  readonly log: { error(details: object, message: string): void };
  readonly server: {
    hasPlugin(name: string): boolean;
    serializeCookie?(name: string, value: string, options: unknown): string;
  };
  code(status: number): Reply;
  getHeaders: NodeResponse['getHeaders'];
  header(name: string, value: unknown): Reply;
  removeHeader(name: string): Reply;
  serializer(serialize: unknown): Reply;
  setCookie?(name: string, value: string, options: object): unknown;
  hijack(): Reply;
  send(payload?: unknown): Reply;
  then(resolve: () => void, reject?: (error: unknown) => void): void;
}

export type Done = (error?: unknown, payload?: unknown) => void;

export const describesBody = ([name]: readonly [string, unknown]) => /^content-(type|encoding|length)$/.test(name);

function isBody(payload: unknown): boolean {
  if (typeof payload === 'string' || isBytes(payload) || tagOf(payload) === 'Response') return true;
  const { pipe, getReader } = Object(payload);
  return typeof pipe === 'function' || typeof getReader === 'function';
}

/** Returns whether Fastify would refuse to send a payload, such as an array that it has not serialized. */
export function isUnsendable(reply: Reply, payload: unknown): boolean {
  return payload !== undefined && payload !== null && !isBody(payload) && reply.statusCode !== 204;
}

/** Reads what Fastify is about to send: nothing, text, bytes, a stream of either kind, or a `Response`. */
export async function responseIn(reply: Reply, payload: unknown): Promise<Answer> {
  const [status, statusText, headers] = [reply.statusCode, '', pairsOf(reply.getHeaders())];
  if (typeof payload === 'string') return { status, statusText, headers, body: Buffer.from(payload), form: 'text' };
  const head = { status, statusText, headers };
  if (!isBody(payload)) return { ...head, body: new Uint8Array(), form: 'none' };
  if (isBytes(payload)) return { ...head, body: payload, form: 'bytes' };
  if (tagOf(payload) === 'Response') {
    const form = (payload as Response).body === null ? 'none' : 'stream';
    const response = await readResponse(payload as Response);
    return { ...response, headers: overlaid(headers, response.headers), form };
  }
  const chunks: Uint8Array[] = [];
  for await (const chunk of payload as AsyncIterable<string>) chunks.push(Buffer.from(chunk));
  return { ...head, body: joinBytes(chunks), form: 'stream' };
}

/** Returns a body in the form in which its handler sent it, because `onSend` hooks treat the forms differently. */
export function payloadOf({ body, form }: Answer): unknown {
  const bytes = bufferOf(body);
  if (form === 'text') return bytes.toString();
  if (form === 'stream') return process.getBuiltinModule('node:stream').Readable.from([bytes], { objectMode: false });
  return form === 'bytes' || body.length > 0 ? bytes : null;
}

/** Adds cookies. `reply.header` alone would hide those that were set on the response of Node. */
export function addCookies(reply: Reply, cookies: readonly string[]): void {
  if (cookies.length === 0) return;
  const all = [reply.getHeaders()['set-cookie'] ?? [], cookies].flat();
  reply.removeHeader('set-cookie').header('set-cookie', all);
}

/** Gives a reply this status, and exactly these headers. */
export function setHead(reply: Reply, status: number, headers: HeaderPairs): void {
  if (reply.statusCode !== status) reply.code(status);
  const [present, wanted] = [reply.getHeaders(), valuesOf(headers)];
  for (const name of Object.keys(present)) if (!wanted.has(name)) reply.removeHeader(name);
  for (const [name, value] of wanted) {
    if (name in present && String(present[name]) === String(value)) continue;
    // Fastify adds a cookie to those that it has.
    if (name === 'set-cookie') reply.removeHeader(name);
    reply.header(name, value);
  }
}
