import { InvalidArgumentError } from 'commander';
import { connect } from 'nats';
import { expect, test } from 'vitest';
import { gatherStatus } from '../../src/cli/admin/cluster/gather.ts';
import { settingsIn } from '../../src/cli/commands/node.ts';
import { initStore } from '../../src/store/init.ts';
import { natsServer, temporaryDirectory, until } from '../support/host.ts';
import { undo } from '../support/undo.ts';
import { run, start } from './support.ts';

test('settings of several flags, or with commas between them, come together; the last one counts', () => {
  const first = settingsIn('heartbeatMs=100, peerSilentMs=400');
  expect(settingsIn('heartbeatMs=200', first)).toEqual({ heartbeatMs: 200, peerSilentMs: 400 });
  for (const bad of ['', 'heartbeatMs', 'heartbeatMs=', 'heartbeatMs=1s', 'heartbeatMs=-1', '=1', 'a=1,']) {
    expect(() => settingsIn(bad), bad).toThrow(InvalidArgumentError);
  }
});

test('a member with a setting that is unknown, is a fraction, or contradicts another, does not start', async () => {
  const node = ['node', '--data', await temporaryDirectory(), '--log-format', 'json'];
  const unknown = await run([...node, '--setting', 'hartbeatMs=100']);
  expect([unknown.code, unknown.stdout]).toEqual([2, expect.stringContaining('no setting hartbeatMs')]);
  const fraction = await run([...node, '--setting', 'heartbeatMs=100.5']);
  expect([fraction.code, fraction.stdout]).toEqual([
    2,
    expect.stringContaining('heartbeatMs is 100.5. It must be a whole'),
  ]);
  const contradictory = await run(node, { env: { STELE_SETTING: 'heartbeatMs=5000,peerSilentMs=3500' } });
  expect([contradictory.code, contradictory.stdout]).toEqual([2, expect.stringContaining('peerSilentMs is 3500')]);
});

test('a member has the settings of its flags, and says which differ from the defaults', async () => {
  const dataDir = await temporaryDirectory();
  await initStore({ dataDir, member: 'n1', members: ['n1'] });
  const { url } = await natsServer();
  const flags = ['--setting', 'valueBytesMax=10', '--setting', 'heartbeatMs=1000'];
  const member = start(['node', '--data', dataDir, '--nats', url, ...flags]);
  undo.add(async () => {
    member.process.kill('SIGKILL');
    await member.ended;
  });
  const connection = await connect({ servers: url });
  undo.add(() => connection.close());
  await until(async () => (await gatherStatus(connection, 300)).some(({ state }) => state === 'serving'));
  const [status] = await gatherStatus(connection, 300);
  expect(status?.settings).toEqual({ valueBytesMax: 10 });
  const tooLarge = await run(['write', 'orders.17', 'more than ten', '--nats', url]);
  expect([tooLarge.code, tooLarge.stderr]).toEqual([2, expect.stringContaining('the limit is 10')]);
});
