import * as fc from 'fast-check';
import { connect, headers, Match, type Msg, type MsgHdrs } from 'nats';
import { expect, onTestFinished, test } from 'vitest';
import { headerBytesOf, readyHeaders } from '../../../src/common/contract/headers.ts';
import { startNatsServer } from '../../support/nats-server.ts';
import { suspendTracing } from '../../support/traced.ts';

const LINES = 'Register-Outcome: won\r\nRegister-Ballot: 0/n1/7\r\n';

function ownHeaders() {
  const own = headers();
  own.set('Register-Outcome', 'won');
  own.set('Register-Ballot', '0/n1/7');
  return own;
}

/** A service that answers with ready headers, and keeps what it is sent. */
async function startEcho() {
  const server = await startNatsServer();
  const connection = await connect({ servers: server.url });
  onTestFinished(async () => {
    await connection.close();
    await server.stop();
  });
  const seen: Msg[] = [];
  connection.subscribe('echo', {
    callback: (_error, message) => {
      seen.push(message);
      message.respond(message.data, { headers: readyHeaders(LINES) });
    },
  });
  return { connection, seen };
}

test('ready headers are sent as the library would send its own', async () => {
  const { connection } = await startEcho();
  const reply = await connection.request('echo', 'x', { timeout: 60_000 });
  expect(reply.string()).toBe('x');
  expect([...(reply.headers ?? [])]).toEqual([...ownHeaders()]);
});

const NAMES = ['Register-Outcome', 'register-outcome', 'traceparent', 'Traceparent', 'a', 'absent'];
const changes = fc.array(
  fc.record({
    change: fc.constantFrom('append', 'set', 'delete'),
    name: fc.constantFrom(...NAMES),
    value: fc.constantFrom('x', ' y ', '', 'a:b'),
    match: fc.constantFrom(undefined, ...[Match.Exact, Match.CanonicalMIME, Match.IgnoreCase]),
  }),
  { maxLength: 6 },
);

test('ready headers can be read and changed as the library’s own, and are sent as they were left', async () => {
  const seen = (of: MsgHdrs) => ({
    all: [...of],
    keys: of.keys(),
    status: [of.code, of.status, of.description, of.hasError],
    each: NAMES.flatMap((name) =>
      [undefined, Match.Exact, Match.CanonicalMIME, Match.IgnoreCase].map((match) => [
        of.get(name, match),
        of.last(name, match),
        of.values(name, match),
        of.has(name, match),
      ]),
    ),
    bytes: Buffer.from((of as unknown as { encode(): Uint8Array }).encode()).toString(),
  });
  await fc.assert(
    fc.property(changes, (all) => {
      const [ready, own] = [readyHeaders(LINES), ownHeaders()];
      for (const { change, name, value, match } of all) {
        for (const head of [ready, own]) {
          if (change === 'delete') head.delete(name, match);
          else head[change](name, value, match);
        }
      }
      // The library sends no headers at all where none is left.
      if (own.keys().length > 0) expect(seen(ready)).toEqual(seen(own));
    }),
    { seed: 1 },
  );
  expect(() => readyHeaders(LINES).append('a b', 'x')).toThrow(/cannot be a header/);
  expect(() => readyHeaders(LINES).append('a', 'x\r\nb: y')).toThrow(/cannot be a header/);
});

test('the headers that a service is sent are seen as they came, and only they', async () => {
  suspendTracing();
  const { connection, seen } = await startEcho();
  await connection.request('echo', 'value', { headers: ownHeaders(), timeout: 60_000 });
  const [message] = seen;
  if (message === undefined) throw new Error('the service was sent nothing');
  expect(Buffer.from(headerBytesOf(message) ?? []).toString()).toBe(`NATS/1.0\r\n${LINES}\r\n`);
});

test('a message without headers shows none', async () => {
  suspendTracing();
  const { connection, seen } = await startEcho();
  await connection.request('echo', 'value', { timeout: 60_000 });
  expect(seen.map(headerBytesOf)).toEqual([undefined]);
});

test.each([{}, { _msg: {} }, { _msg: { hdr: '5' }, _rdata: new Uint8Array(9) }, { _msg: { hdr: 5 } }])(
  'a message that looks otherwise inside shows none: %j',
  (message) => {
    expect(headerBytesOf(message as unknown as Msg)).toBeUndefined();
  },
);
