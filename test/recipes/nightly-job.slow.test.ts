import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { type Running, startScript } from '../cli/support.ts';
import { createProject } from '../package/project.ts';
import { startCluster } from '../support/cluster.ts';

test('the nightly job is finished once, from the packed package, while its runners and the members are killed', async () => {
  const project = await createProject();
  onTestFinished(() => project.remove());
  await project.write('job.ts', await readFile(join(import.meta.dirname, '../../examples/nightly-job.ts'), 'utf8'));
  const cluster = await startCluster({ main: join(project.directory, 'node_modules/stele/dist/cli/main.js') });
  onTestFinished(() => cluster.stop());
  await cluster.ready();
  const start = () => {
    const running = startScript(join(project.directory, 'job.ts'), [], { STELE_NATS: cluster.url });
    onTestFinished(() => void running.process.kill('SIGKILL'));
    return running;
  };
  const instances = new Set([start(), start(), start(), start()]);
  const runnerOf = (attempt: number): Promise<Running> =>
    Promise.any([...instances].map((one) => one.untilPrinted(new RegExp(`attempt ${attempt} sends`)).then(() => one)));

  for (const [attempt, members] of [['n1'], ['n2', 'n3']].entries()) {
    const runner = await runnerOf(attempt + 1);
    runner.process.kill('SIGKILL');
    instances.delete(runner);
    await Promise.all(members.map(cluster.kill));
    expect((await runner.ended).stdout).not.toContain('page 4');
    for (const member of members) cluster.start(member);
  }
  const last = await runnerOf(3);
  await cluster.kill('n1');

  const ended = await Promise.all([...instances].map((one) => one.ended));
  ended.push(await start().ended);
  const stdout = expect.stringContaining(`the report was sent by process ${last.pid}, in attempt 3\n`);
  expect(ended).toMatchObject(Array(3).fill({ code: 0, stderr: '', stdout }));
  expect(ended.filter((one) => one.stdout.includes('sends page'))).toHaveLength(1);
});
