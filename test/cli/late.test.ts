import { once } from 'node:events';
import { rename, writeFile } from 'node:fs/promises';
import { type AddressInfo, createServer } from 'node:net';
import { join } from 'node:path';
import { nkeys } from 'nats';
import { expect, test } from 'vitest';
import { initStore } from '../../src/store/init.ts';
import { StoreLock } from '../../src/store/lock/store-lock.ts';
import { findStore } from '../../src/store/open.ts';
import { natsServer, temporaryDirectory } from '../support/host.ts';
import { undo } from '../support/undo.ts';
import { start } from './support.ts';

/** Starts a member whose key is still to be written. */
async function memberWithoutKey(more: readonly string[] = []) {
  const directory = await temporaryDirectory();
  const [key, dataDir] = [join(directory, 'n1.nk'), join(directory, 'n1')];
  const { url } = await natsServer();
  const member = start(['node', '--data', dataDir, '--nats', url, '--nkey', key, ...more]);
  undo.add(() => member.process.kill('SIGKILL') && member.ended);
  await member.untilPrinted(/retries for 20 seconds: The file of --nkey .* no such file/);
  return { member, key, dataDir, directory };
}

test('a member waits for what its machine does not have ready: a key, a volume, a port, a store that is being verified', async () => {
  const other = createServer().listen(0, '127.0.0.1');
  await once(other, 'listening');
  const { port } = other.address() as AddressInfo;
  const { member, key, dataDir, directory } = await memberWithoutKey(['--http', `127.0.0.1:${port}`]);
  await writeFile(key, nkeys.createUser().getSeed());
  await member.untilPrinted(/retries for 20 seconds: There is no store/);
  await initStore({ dataDir: join(directory, 'unmounted'), member: 'n1', members: ['n1'] });
  await rename(join(directory, 'unmounted'), dataDir);
  // As `stele verify` does.
  const lock = await StoreLock.take(await findStore(dataDir));
  await member.untilPrinted(/retries for 20 seconds: Cannot listen/);
  other.close();
  await member.untilPrinted(/retries for 60 seconds: .*[Tt]he store/);
  await lock.release();
  await member.untilPrinted(/serving/);
});

test('a member that waits leaves when it is asked to', async () => {
  const { member } = await memberWithoutKey();
  member.process.kill('SIGTERM');
  expect((await member.ended).code).toBe(0);
});
