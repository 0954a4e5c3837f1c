import { createServer } from 'node:http';
import { expect, test } from 'vitest';
import { problemWithAddress } from '../../src/cli/address.ts';
import { initStore } from '../../src/node/index.ts';
import { namesIn } from '../node/observe/series.ts';
import { freePort, natsServer, temporaryDirectory, until } from '../support/host.ts';
import { startNatsServer } from '../support/nats-server.ts';
import { undo } from '../support/undo.ts';
import { FAST_CLOCK, run, start } from './support.ts';

test('an address for HTTP has a host and a port', () => {
  for (const good of ['127.0.0.1:8223', '0.0.0.0:0', 'localhost:80', '[::1]:8223']) {
    expect(problemWithAddress(good), good).toBeUndefined();
  }
  for (const bad of ['8223', ':8223', '127.0.0.1', '127.0.0.1:65536', '::1:8223', 'http://127.0.0.1:1', 'a b:1', '']) {
    expect(problemWithAddress(bad), bad).toContain('127.0.0.1:8223');
  }
});

test('the probes of a member before, with and without NATS', async () => {
  const data = await temporaryDirectory();
  await initStore({ dataDir: data, member: 'n1', members: ['n1'] });
  const port = await freePort();
  const member = start(['node', '--data', data, '--nats', `nats://127.0.0.1:${port}`, '--http', '127.0.0.1:0']);
  undo.add(async () => {
    member.process.kill('SIGKILL');
    await member.ended;
  });
  const [url = ''] = await member.untilPrinted(/http:\/\/127\.0\.0\.1:\d+/);
  const statusOf = async (page: string) => (await fetch(url + page)).status;
  const statuses = async () => [await statusOf('/livez'), await statusOf('/readyz')];
  expect([...(await statuses()), await statusOf('/status')]).toEqual([200, 503, 503]);

  const nats = await startNatsServer({ port });
  undo.add(() => nats.stop());
  await until(async () => (await statusOf('/readyz')) === 200);
  const status = await (await fetch(`${url}/status`)).json();
  expect(status).toMatchObject({ member: 'n1', state: 'serving', prefix: 'register' });
  const metrics = await fetch(`${url}/metrics`);
  expect(metrics.headers.get('content-type')).toContain('version=0.0.4');
  expect(namesIn(await metrics.text())).toEqual(expect.arrayContaining(['stele_quorum', 'process_cpu_seconds_total']));
  expect([await statusOf('/'), await statusOf('/constructor')]).toEqual([404, 404]);
  expect((await fetch(`${url}/status`, { method: 'POST' })).status).toBe(405);

  await nats.kill();
  await until(async () => (await statusOf('/readyz')) === 503);
  expect(await (await fetch(`${url}/readyz`)).text()).toContain('[-] nats: not connected');
  expect(await statusOf('/livez')).toBe(200);
});

test('an address that is taken is refused before anything is opened', async () => {
  const taken = createServer().listen(0, '127.0.0.1');
  undo.add(async () => void taken.close());
  await until(() => taken.listening);
  const { port } = taken.address() as { port: number };
  const data = await temporaryDirectory();
  await initStore({ dataDir: data, member: 'n1', members: ['n1'] });
  const { url } = await natsServer();
  const { code, stdout } = await run(['node', '--data', data, '--nats', url, '--http', `127.0.0.1:${port}`], {
    env: FAST_CLOCK,
  });
  expect(code).toBe(2);
  expect(stdout).toContain('address already in use');
});
