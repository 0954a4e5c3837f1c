import { expect, test } from 'vitest';
import { startCluster } from '../support/cluster.ts';
import { undo } from '../support/undo.ts';
import { run } from './support.ts';

/** Sets the wall clock an hour ahead whenever it is read, so that a step falls into every wait. */
const STEPPING = 'let nowMs = Date.now(); Date.now = () => (nowMs += 3_600_000);';

// The command gives up if the members are silent for a second, as on a busy machine. A wrong clock fails every try.
test('a member is added although the clock of the operator steps past the timeout', { retry: 2 }, async () => {
  const cluster = await startCluster({ members: ['n1'] });
  undo.add(() => cluster.stop());
  await cluster.ready();
  const nats = ['--nats', cluster.url];
  const init = () => run(['init', '--learner', '--id', 'n2', '--data', cluster.dataDir('n2'), ...nats]);
  await expect.poll(init).toMatchObject({ code: 0 });
  await expect.poll(cluster.start('n2').log).toContain('"state":"joining"');
  const env = { NODE_OPTIONS: `--import=data:text/javascript,${encodeURIComponent(STEPPING)}` };
  const { code, stdout, stderr } = await run(['members', 'add', 'n2', ...nats], { env });
  expect(code, stderr).toBe(0);
  expect(stdout).toMatch(/^n2 +serving/m);
});
