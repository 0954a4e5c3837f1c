import { join } from 'node:path';
import { expect, test } from 'vitest';
import { startScript } from '../../cli/support.ts';
import { readPage } from '../../docs/page.ts';
import { createProject } from '../../package/project.ts';
import { startCluster } from '../../support/cluster.ts';
import { longTest } from '../../support/long.ts';
import { undo } from '../../support/undo.ts';
import { type Stint, violationsIn } from '../lead/checker.ts';

/** Runs members and processes of the example from the packed package, and records when the processes work. */
async function startStage(members: string[]) {
  const project = await createProject();
  undo.add(() => project.remove());
  await project.write('lock.ts', readPage('examples/lock.ts'));
  const cluster = await startCluster({ members, main: join(project.directory, 'node_modules/stele/dist/cli/main.js') });
  undo.add(() => cluster.stop());
  await cluster.ready();
  const stints: Stint[] = [];
  const start = () => {
    const running = startScript(join(project.directory, 'lock.ts'), [], { STELE_NATS: cluster.url });
    const own: Stint[] = [];
    running.process.stdout?.on('data', (text) => {
      for (const [, time = '', candidate = '', token] of `${text}`.matchAll(
        /^(\S+) process (\d+) (?:ends|.* (\d+))$/gm,
      )) {
        const [atMs, last] = [Date.parse(time), own.at(-1)];
        if (token !== undefined)
          own.push({ candidate, epoch: Number(token), fromMs: atMs, toMs: Infinity, pauses: [] });
        else if (last !== undefined) last.toMs = atMs;
      }
      stints.push(...own.filter((stint) => !stints.includes(stint)));
    });
    undo.add(() => running.process.kill('SIGKILL'));
    const untilItBegins = (before = own.length) =>
      expect.poll(() => own.length, { interval: 10 }).toBeGreaterThan(before);
    const kill = async () => {
      running.process.kill('SIGKILL');
      await running.ended;
      for (const stint of own) if (stint.toMs === Infinity) stint.toMs = Date.now();
    };
    const interrupt = async () => {
      running.process.kill('SIGINT');
      expect(await running.ended).toMatchObject({ code: 0, stderr: '' });
    };
    return { untilItBegins, kill, interrupt };
  };
  return { cluster, start, violations: () => [...violationsIn(stints.toSorted((a, b) => a.fromMs - b.fromMs))] };
}

test('two processes of the example take turns, and end at Ctrl-C', async () => {
  const { start, violations } = await startStage(['n1']);
  const both = [start(), start()];
  await Promise.all(both.map((one) => one.untilItBegins()));
  await Promise.all(both.map((one) => one.interrupt()));
  expect(violations()).toEqual([]);
});

longTest('the example survives kill -9 of holders, waiters and members', { timeout: 600_000 }, async () => {
  const { cluster, start, violations } = await startStage(['n1', 'n2', 'n3']);
  let services = [start(), start(), start()];
  const untilAllWork = () => Promise.all(services.map((one) => one.untilItBegins()));
  for (const members of [['n1'], ['n2'], ['n1', 'n3']]) {
    await untilAllWork();
    const [holder = start(), ...others] = services;
    await holder.untilItBegins();
    await Promise.all([holder.kill(), ...members.map((id) => cluster.kill(id))]);
    services = [...others, start()];
    if (members.length === 1) await untilAllWork();
    for (const id of members) cluster.start(id);
    await cluster.ready();
  }
  await untilAllWork();
  await Promise.all(services.map((one) => one.kill()));
  services = [start(), start()];
  await untilAllWork();
  await Promise.all(services.map((one) => one.interrupt()));
  expect(violations()).toEqual([]);
});
