import { once } from 'node:events';
import http from 'node:http';
import http2 from 'node:http2';
import type { AddressInfo, Socket } from 'node:net';
import type { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { gunzipSync } from 'node:zlib';
import { sendMany } from './connection.ts';
import { endingOf, type Scenario } from './scenario.ts';

export interface Received {
  readonly status: number;
  readonly headers: http.IncomingHttpHeaders;
  readonly body: string;
}

/** One request of a scenario. All have the same caller, but each visitor has its own session, origin and id. */
export interface Sent {
  readonly visitor: number;
  readonly key?: string;
  readonly amount?: number;
  /** Whether only the first half of the body is sent. */
  readonly isHalf?: boolean;
}

export type Server = Awaited<ReturnType<typeof serve>>;

/** Serves on a free port of loopback. */
export async function serve(listener: http.RequestListener, scenario: Scenario) {
  const server = scenario.isHttp2
    ? http2.createServer(listener as never)
    : http.createServer({ keepAliveTimeout: 0 }, listener);
  const sockets = new Set<Socket>();
  server.on('connection', (socket: Socket) => sockets.add(socket));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const origin = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const open = (sent: Sent) => {
    const arrived = once(server, 'request');
    const closed = arrived.then(([, response]) => new Promise((resolve) => response.once('close', resolve)));
    const { answer, disconnect } = request(origin, scenario, sent);
    answer.then(disconnect, disconnect);
    return { answer, arrived, leave: () => Promise.all([disconnect(), closed]) };
  };
  const close = () => {
    server.close();
    for (const socket of sockets) socket.destroy();
  };
  return {
    open,
    send: (sent: Sent) => open(sent).answer,
    sendMany: () => sendMany(server, ...bodyOf(scenario, { visitor: 7 }), scenario.reuse === 'pipelined'),
    close,
  };
}

function request(origin: string, scenario: Scenario, sent: Sent) {
  const [type, body] = bodyOf(scenario, sent);
  const path = type === undefined ? `/pay?amount=${sent.amount ?? 20}` : '/pay';
  const headers = {
    'idempotency-key': sent.key ?? 'cart-17',
    'x-visitor': `visitor-${sent.visitor}`,
    origin: `https://visitor-${sent.visitor}.test`,
    'accept-encoding': sent.visitor % 2 === 1 || endingOf(scenario).needsGzip ? 'gzip' : 'identity',
    ...(type && { 'content-type': type }),
    ...(!(scenario.isChunked && type) && { 'content-length': body.length }),
  };
  const session = scenario.isHttp2 ? http2.connect(origin).on('error', () => undefined) : undefined;
  const stream =
    session?.request({ ':method': 'POST', ':path': path, ...headers }) ??
    http.request(origin + path, { method: 'POST', headers: { ...headers, connection: 'keep-alive' }, agent: false });
  stream.on('error', () => undefined);
  stream.write(body.slice(0, body.length / 2));
  if (!sent.isHalf) stream.end(body.slice(body.length / 2));
  const answer = once(stream, 'response').then(([head]) =>
    session ? read(head[':status'], head, stream as Readable) : read(head.statusCode, head.headers, head),
  );
  return { answer, disconnect: () => void (session ?? stream).destroy() };
}

async function read(status: number, headers: Received['headers'], stream: Readable): Promise<Received> {
  const bytes = await buffer(stream);
  const isZipped = headers['content-encoding'] === 'gzip' && bytes.length > 0;
  return { status, headers, body: (isZipped ? gunzipSync(bytes) : bytes).toString() };
}

/** The amount comes last, so that a handler with a part of the body cannot find it. */
function bodyOf({ body }: Scenario, { visitor, amount = 20 }: Sent): [type: string | undefined, body: string] {
  const boundary = `boundary${visitor}`;
  const part = 'Content-Disposition: form-data; name="scan"; filename="scan.txt"\r\nContent-Type: text/plain';
  switch (body) {
    case 'json':
      return ['application/json', `{ "amount": ${amount} }`];
    case 'form':
      return ['application/x-www-form-urlencoded', `amount=${amount}`];
    case 'upload':
      return [
        `multipart/form-data; boundary=${boundary}`,
        `--${boundary}\r\n${part}\r\n\r\namount ${amount}\r\n--${boundary}--\r\n`,
      ];
    case 'xml':
      return ['application/xml', `${' '.repeat(80_000)}<amount>${amount}</amount>`];
    case 'none':
      return [undefined, ''];
  }
}
