import { expect, test } from 'vitest';
import { isOlderServer } from '../../src/common/contract/server-version.ts';
import { run } from '../cli/support.ts';
import { startCluster } from '../support/cluster.ts';
import { freePort, temporaryDirectory } from '../support/host.ts';
import { settleWrite } from '../support/raw.ts';
import { undo } from '../support/undo.ts';

const STREAM = 'register_decided';
const WRITES = 100;
/** A member pauses for up to a minute before it repeats a refused decision. */
const PATIENCE = { timeout: 120_000, interval: 200 };

/** Starts a member in an account that requires each stream to have a size. */
async function startLimited() {
  const config = `
    jetstream { store_dir: "${await temporaryDirectory()}" }
    no_auth_user: app
    accounts { A {
      users: [{ user: app, password: app }]
      jetstream { max_bytes_required: true, disk_max_stream_bytes: 1000000 }
    } }`;
  const cluster = await startCluster({ members: ['n1'], config });
  undo.add(() => cluster.stop());
  await cluster.ready();
  const stream = async (...args: string[]) => {
    const { code, stdout, stderr } = await run(['stream', ...args, '--nats', cluster.url]);
    return `${code}: ${stdout}${stderr}`;
  };
  return { cluster, stream, manager: await cluster.connection.jetstreamManager() };
}

test('a stream with a size never discards a decision', { timeout: 300_000 }, async () => {
  const { cluster, stream, manager } = await startLimited();
  expect(await stream('create')).toMatch(/^3: .*Give the stream a size with --max-bytes/);
  if (isOlderServer(`${cluster.connection.info?.version}`, '2.10.27')) {
    expect(await stream('create', '--max-bytes', '10000')).toMatch(/^3: .*may discard decisions/);
    expect(await manager.streams.names().next()).toEqual([]);
    return;
  }
  expect(await stream('create', '--max-bytes', '2000000')).toMatch(/^3: .*Use a smaller --max-bytes/);
  expect(await stream('create', '--max-bytes', '10000')).toMatch(/^0: created/);
  expect(await stream('create')).toMatch(/^0: .*already exists/);
  expect(await stream('create', '--max-bytes', '5000')).toMatch(/^2: .*max_bytes is 10000, not 5000/);

  const http = `127.0.0.1:${await freePort()}`;
  await cluster.kill('n1');
  const member = cluster.start('n1', undefined, ['--http', http]);
  await cluster.ready();
  // The values shrink, so that some of them almost fit into the rest of the stream.
  for (let left = WRITES; left > 0; left -= 1) {
    const written = await settleWrite(cluster.connection, `a.${left}`, 'x'.repeat(5 * left), `op-${left}`);
    expect(written.outcome).toBe('won');
  }
  await expect.poll(member.log, PATIENCE).toContain('rejects decisions (maximum bytes exceeded)');
  // The alert needs a counter that keeps rising without further writes.
  const metrics = async () => await (await fetch(`http://${http}/metrics`)).text();
  const refusals = async () => Number(/^stele_stream_refused_total\S* (\d+)/m.exec(await metrics())?.[1]);
  await expect.poll(refusals, PATIENCE).toBeGreaterThan(await refusals());
  expect(await stream('info')).toContain('of at most 10000 bytes');

  await manager.streams.update(STREAM, { max_bytes: 1_000_000 });
  const state = async () => (await manager.streams.info(STREAM)).state;
  await expect.poll(state, PATIENCE).toMatchObject({ messages: WRITES, first_seq: 1, last_seq: WRITES });
});
