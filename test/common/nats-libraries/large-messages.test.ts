import { createHash } from 'node:crypto';
import * as fc from 'fast-check';
import { connect, type NatsConnection } from 'nats';
import { beforeEach, expect, test } from 'vitest';
import { reserveWholeMessages } from '../../../src/common/nats-libraries/large-messages.ts';
import { startNatsServer } from '../../support/nats-server.ts';
import { undo } from '../../support/undo.ts';

type Parsers = new (to: { push(event: { data: Uint8Array }): void }) => { parse(chunk: Uint8Array): void };

let connection: NatsConnection;
let Parser: Parsers;
beforeEach(async () => {
  const server = await startNatsServer();
  undo.add(() => server.stop());
  connection = await connect({ servers: server.url });
  undo.add(() => connection.close());
  Parser = (connection as unknown as { protocol: { parser: object } }).protocol.parser.constructor as Parsers;
  // Other files run in this process too, and must get the library as it is.
  const { parse } = Parser.prototype;
  undo.add(() => {
    Parser.prototype.parse = parse;
  });
  reserveWholeMessages(connection);
});

/** Returns bytes without a period, so that a part in the wrong place shows. */
function bytesOf(length: number): Buffer {
  return createHash('shake128', { outputLength: length }).update(String(length)).digest();
}

const hexOf = (bytes: Uint8Array) => Buffer.from(bytes).toString('hex');

test('a large message takes little more room than its size, also after a reconnect', async () => {
  const sent = bytesOf(530_000);
  connection.subscribe('echo', { callback: (_, message) => message.respond(message.data) });
  for (const _ of ['first', 'second']) {
    const { data } = await connection.request('echo', sent, { timeout: 20_000 });
    expect(sent.equals(data)).toBe(true);
    // A chunk of a socket has at most 64 KiB.
    expect(data.buffer.byteLength).toBeLessThanOrEqual(sent.length + 65_536);
    const statuses = connection.status();
    await connection.reconnect();
    for await (const { type } of statuses) if (type === 'reconnect') break;
  }
});

test('messages arrive unchanged wherever the chunks end, and later ones do not overwrite them', async () => {
  const sizes = (min: number, max: number) => fc.array(fc.integer({ min, max }), { minLength: 1, maxLength: 6 });
  const property = fc.property(sizes(0, 300), sizes(1, 200), (lengths, cuts) => {
    const sent = lengths.map(bytesOf);
    const stream = Buffer.from(
      sent.map((one) => `MSG s 1 ${one.length}\r\n${one.toString('latin1')}\r\n`).join(''),
      'latin1',
    );
    const received: Uint8Array[] = [];
    const parser = new Parser({ push: ({ data }) => received.push(data) });
    for (let at = 0, turn = 0; at < stream.length; turn += 1) {
      const end = at + (cuts[turn % cuts.length] as number);
      parser.parse(stream.subarray(at, end));
      at = end;
    }
    expect(received.map(hexOf)).toEqual(sent.map(hexOf));
  });
  await fc.assert(property, { seed: 1, numRuns: 500 });
});

test('a connection with other internals is left alone', () => {
  const parser = { other: true };
  reserveWholeMessages({ protocol: { parser } });
  reserveWholeMessages({});
  expect('parse' in parser).toBe(false);
});
