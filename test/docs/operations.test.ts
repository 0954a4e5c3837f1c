import { expect, test } from 'vitest';
import { createRegisters, RefusedError } from '../../src/index.ts';
import { initStore } from '../../src/store/init.ts';
import { run } from '../cli/support.ts';
import { Embedding, LASTING } from '../support/embedding.ts';
import { natsServer, temporaryDirectory } from '../support/host.ts';
import { undo } from '../support/undo.ts';
import { blocksOf, readPage, startText } from './page.ts';

test('the example of an embedded member runs as it stands', async () => {
  const dataDir = await temporaryDirectory();
  const { url } = await natsServer();
  await initStore({ dataDir, member: 'n1', members: ['n1'] });
  const example = blocksOf('docs/GUIDE.md', 'ts').find((text) => text.includes('createNode')) ?? '';
  const text = example.replace('nats://127.0.0.1:4222', url).replace('./data/n1', dataDir);
  const running = await startText(text);
  const env = { STELE_NATS: url, STELE_PREFIX: 'shop' };
  expect(await run(['write', 'embedded', 'v', '--timeout', '15000'], { env })).toMatchObject({ code: 0 });
  await running.untilPrinted(/decided embedded/);
  running.process.kill('SIGKILL');
  await running.ended;
});

test('the permissions that SERVICE.md gives a service are all that it needs, and no more', async () => {
  const [permissions] = /^permissions: \{.*?^\}/ms.exec(readPage('docs/SERVICE.md')) ?? [];
  const users = `{ user: admin, password: admin }, { user: service, password: service, ${permissions} }`;
  const embedding = await Embedding.begin({ config: `authorization { users = [ ${users} ] }` });
  undo.add(() => embedding.end());
  await embedding.node(await embedding.connect({ ...LASTING, user: 'admin', pass: 'admin' }));
  const registers = createRegisters(
    await embedding.connect({ user: 'service', pass: 'service', inboxPrefix: '_INBOX.billing' }),
    {
      timeoutMs: 30_000,
    },
  );
  const decided = registers.waitFor('orders.2');
  const written = await Promise.all(['orders.1', 'orders.2'].map((name) => registers.write(name, 'alice')));
  expect(written.map(({ outcome }) => outcome)).toEqual(['won', 'won']);
  expect((await decided).value).toBe('alice');
  expect(await registers.read('orders.1')).toBe('alice');
  const refused = await registers.write('users.1', 'alice').catch((error: unknown) => error);
  expect(RefusedError.is(refused) && refused.status).toBe(403);
});
