import { connect as connectCore } from '@nats-io/transport-node';
import { connect, type Msg, type NatsConnection } from 'nats';
import { expect, test } from 'vitest';
import { subjectsOf } from '../../../src/common/contract/subjects.ts';
import { assertUsable } from '../../../src/node/nats/connection.ts';
import type { GivenConnection } from '../../../src/node/nats/given-connection.ts';
import { Replies } from '../../../src/node/nats/service/reply.ts';
import { ProtocolService } from '../../../src/node/nats/service/services-protocol.ts';
import { connectTo } from '../../support/connect.ts';
import { startNatsServer } from '../../support/nats-server.ts';
import { undo } from '../../support/undo.ts';

const ABOUT = { name: 'echo', version: '1.2.3', description: 'Repeats requests', metadata: { member: 'n1' } };
const DATA = { registers: 7 };
const VARYING = /^(id|started|processing_time|average_processing_time)$/;

function echo(request: Msg): void {
  if (request.string() === 'break') throw new Error('The handler broke.');
  request.respond(request.data);
}

/** Uses a service, and asks it about itself. What differs between two runs is replaced with its type. */
async function portraitOf(client: NatsConnection): Promise<unknown> {
  const ask = (subject: string, payload = '') => client.request(subject, payload, { timeout: 30_000 });
  const replies = [await ask('used', 'hello'), await ask('used', 'break')].map((reply) => [
    reply.string(),
    reply.headers?.get('Nats-Service-Error-Code'),
    reply.headers?.get('Nats-Service-Error'),
  ]);
  const { id } = (await ask('$SRV.PING')).json<{ id: string }>();
  const subjects = ['PING', 'INFO', 'STATS'].flatMap((verb) => [verb, `${verb}.echo`, `${verb}.echo.${id}`]);
  const answers = await Promise.all(subjects.map(async (subject) => (await ask(`$SRV.${subject}`)).string()));
  // The schema of the statistics requires `last_error`, which the package nats leaves out while there is none.
  const shown = (key: string, value: unknown) => (key === 'last_error' && value === '' ? undefined : value);
  return [
    replies,
    JSON.parse(`[${answers.join()}]`, (key, value) => (VARYING.test(key) ? typeof value : shown(key, value))),
  ];
}

test.each([
  ['nats', connect],
  ['@nats-io', connectCore],
])('a service on a connection of %s answers and counts like one of the package nats', async (_, connectWith) => {
  const server = await startNatsServer();
  undo.add(() => server.stop());
  const client = await connectTo(server.url);
  const reference = await client.services.add({ ...ABOUT, queue: 'q', statsHandler: async () => DATA });
  for (const name of ['used', 'idle']) reference.addEndpoint(name, (_error, request) => echo(request));
  const expected = await portraitOf(client);
  await reference.stop();

  const connection: GivenConnection = await connectWith({ servers: server.url });
  assertUsable(connection);
  undo.add(() => connection.close());
  const failures: unknown[] = [];
  const onFailure = (error: unknown) => void failures.push(error);
  const replies = new Replies({ connection, subjects: subjectsOf(), onFailure });
  const service = new ProtocolService({ ...ABOUT, connection, replies, onFailure, data: () => DATA });
  for (const name of ['used', 'idle'])
    service.addEndpoint({ name, kind: name, subject: name, queue: 'q', handle: echo });
  service.turn('idle', false);
  await connection.flush();
  expect(await portraitOf(client)).toEqual(expected);
  expect(failures).toEqual([new Error('The handler broke.')]);
  await connection.close();
  expect(await service.stopped).toBeNull();
});
