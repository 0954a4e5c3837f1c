import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { ROOT } from '../docs/page.ts';
import { freePort, listens, temporaryDirectory, until } from '../support/host.ts';
import { undo } from '../support/undo.ts';
import { run } from './support.ts';

test('the script of `deploy/groups/` starts three groups, and stops them in order', async () => {
  const port = await freePort();
  const env = { PORT: String(port), STELE_NATS: `nats://127.0.0.1:${port}` };
  const directory = join(await temporaryDirectory(), 'groups');
  const options = { env: { ...process.env, ...env }, stdio: 'ignore' } as const;
  const script = spawn(join(ROOT, 'deploy/groups/start.sh'), [directory], options);
  const ended = once(script, 'exit');
  undo.add(async () => {
    script.kill();
    await ended;
  });
  await until(async () => (await run(['status', '--prefix', 'stele.0,stele.1,stele.2'], { env })).code === 0);
  expect(await run(['write', 'orders.17', 'alice'], { env })).toMatchObject({ code: 0 });
  script.kill();
  expect(await ended).toEqual([0, null]);
  expect(await listens(port)).toBe(false);
});
