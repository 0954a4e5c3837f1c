import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { connect } from 'nats';
import { expect, test } from 'vitest';
import { startNatsServer } from '../../support/nats-server.ts';
import { undo } from '../../support/undo.ts';
import { MEMBER_USER, NatsServers, RIGHT_PASSWORD } from './nats.ts';

function admits(servers: string): Promise<boolean> {
  return connect({ servers, user: MEMBER_USER, pass: RIGHT_PASSWORD }).then(
    (connection) => connection.close().then(() => true),
    () => false,
  );
}

test.for([1, 3])('a new password reaches all of %i servers, also one that is starting', async (count) => {
  const directory = await mkdtemp(join(tmpdir(), 'stele-passwords-'));
  undo.add(() => rm(directory, { recursive: true }));
  const servers = await NatsServers.start(count, directory);
  undo.add(() => servers.stop());

  await servers.setMemberPassword('wrong');
  expect(await Promise.all(servers.urls.map(admits))).toEqual(Array(count).fill(false));

  await servers.kill(0);
  await Promise.all([servers.start(0), nextTurn().then(() => servers.setMemberPassword(RIGHT_PASSWORD))]);
  expect(await Promise.all(servers.urls.map(admits))).toEqual(Array(count).fill(true));
});

test('a reload that the server refuses is an error', async () => {
  const server = await startNatsServer({ config: 'server_name: one' });
  undo.add(() => server.stop());
  await expect(server.reload('server_name: two')).rejects.toThrow(/Failed to reload/);
});
