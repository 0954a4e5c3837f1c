import { join } from 'node:path';
import { connect } from 'nats';
import { expect, test } from 'vitest';
import { createRegisters } from '../../src/index.ts';
import { initStore } from '../../src/store/init.ts';
import { type Running, start } from '../cli/support.ts';
import { freePort, temporaryDirectory, until } from '../support/host.ts';
import { startNatsServer } from '../support/nats-server.ts';
import { undo } from '../support/undo.ts';
import { openWire } from '../support/wire.ts';

/** So that the servers soon forget each other, and what was subscribed to there. */
const PINGS = 'ping_interval: "1s", ping_max: 2';
const MEMBERS = ['n1', 'n2', 'n3'];

async function startMembers(members: readonly string[], servers: readonly string[], http?: string): Promise<Running[]> {
  const directory = await temporaryDirectory();
  for (const member of members) await initStore({ dataDir: join(directory, member), member, members });
  const flags = ['--nats', servers.join(), ...(http === undefined ? [] : ['--http', http])];
  const running = members.map((member) => start(['node', '--data', join(directory, member), ...flags]));
  undo.add(() => Promise.all(running.map(({ process, ended }) => process.kill('SIGKILL') && ended)));
  await Promise.all(running.map(({ untilPrinted }) => untilPrinted(/serving/)));
  return running;
}

test('the machine of the NATS server that all are on is gone without a word: members and clients turn to the other one', async () => {
  const [routePort, secondPort] = [await freePort(), await freePort()];
  const first = await startNatsServer({
    config: `${PINGS}, cluster { name: c, listen: "127.0.0.1:${routePort}", no_advertise: true }`,
  });
  undo.add(() => first.stop());
  const wires = [await openWire(first.port), await openWire(routePort)];
  const servers = [`${wires[0]?.url}`, `nats://127.0.0.1:${secondPort}`];
  const members = await startMembers(MEMBERS, servers);
  const client = await connect({ servers, noRandomize: true, timeout: 1_000 });
  undo.add(() => client.close());
  const routes = `cluster { name: c, listen: "127.0.0.1:-1", no_advertise: true, routes: ["${wires[1]?.url}"] }`;
  const second = await startNatsServer({ port: secondPort, config: `${PINGS}, ${routes}` });
  undo.add(() => second.stop());
  const registers = createRegisters(client, { timeoutMs: 60_000 });
  expect(await registers.write('before', 1)).toMatchObject({ outcome: 'won' });
  for (const wire of wires) wire.hold();
  expect(await registers.write('after', 1)).toMatchObject({ outcome: 'won' });
  expect(client.getServer()).toBe(`127.0.0.1:${secondPort}`);
  for (const { untilPrinted } of members) {
    await untilPrinted(/server .* has been silent for some seconds[\s\S]*connected to NATS again, at 127/);
  }
});

test('while no server is reached, the probe, the metrics and the log of a member say so', async () => {
  const server = await startNatsServer();
  undo.add(() => server.stop());
  const wire = await openWire(server.port);
  const http = `127.0.0.1:${await freePort()}`;
  const page = async (path: string) => await (await fetch(`http://${http}${path}`)).text();
  const [member] = await startMembers(['n1'], [wire.url], http);
  expect(await page('/readyz')).toContain('[+] nats: connected');
  wire.hold();
  await until(async () => (await page('/readyz')).includes('[-] nats: not connected'));
  expect(await page('/metrics')).toMatch(/^stele_nats_connected\{.*\} 0$/m);
  await member?.untilPrinted(/silent.*\n.*lost the connection[\s\S]*no connection to NATS.*no answer in time/);
  wire.heal();
  await until(async () => (await page('/readyz')).endsWith('\nok\n'));
  expect(await page('/metrics')).toMatch(/^stele_nats_connected\{.*\} 1$/m);
});
