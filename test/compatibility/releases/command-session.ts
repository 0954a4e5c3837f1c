import { writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { expect } from 'vitest';
import { startScript } from '../../cli/support.ts';
import { exitOf, startCluster } from '../../support/cluster.ts';
import { jetStreamConfig } from '../../support/decisions-stream.ts';
import { undo } from '../../support/undo.ts';

/** The exit code of a command, and the JSON that it printed. */
interface Printed {
  readonly code: number | null;
  readonly lines: readonly unknown[];
}

/** The results of a session, by command line. */
export type Session = Readonly<Record<string, Printed>>;

/** A change ends once its member and a majority serve. Another may still be joining, so only the others' ids count. */
function withoutBystanders(line: string, printed: { readonly members?: readonly { member: string }[] }): object {
  const [, id] = /^members (?:add|replace|home) (\w+)/.exec(line) ?? [];
  if (id === undefined) return printed;
  return { ...printed, members: printed.members?.map((one) => (one.member === id ? one : one.member)) };
}

/** Runs every command that prints JSON, with the command line `main`, on a new cluster of the same release. */
export async function runSession(main: string): Promise<Session> {
  const jetStream = await jetStreamConfig();
  undo.add(() => jetStream.remove());
  const cluster = await startCluster({ members: ['n1', 'n2'], main, config: jetStream.config });
  undo.add(() => cluster.stop());
  await cluster.ready();
  const directory = dirname(cluster.dataDir('n1'));
  const session: Record<string, Printed> = {};

  /** In a line, `~` is the directory of the stores, and a comment tells two runs of one command apart. */
  const run = async (line: string): Promise<Printed> => {
    const args = line.replace(/ #.*/, '').replaceAll('~', directory).split(' ');
    // Its recoveries have one member of two, and no backup of the stream. Earlier releases lack that flag.
    const variables = { STELE_NATS: cluster.url, STELE_TIMEOUT: '60000', STELE_ACCEPT_LOSS: '1' };
    const command = startScript(main, args[0] === 'export' ? args : [...args, '--json'], variables);
    if (args[1] === 'follow')
      command.untilPrinted(/"version".*\n/).then(
        () => command.process.kill(),
        () => undefined,
      );
    const { code, stdout } = await command.ended;
    const lines = stdout.replaceAll(directory, '~').split('\n').filter(Boolean);
    return { code, lines: lines.map((text) => withoutBystanders(line, JSON.parse(text))) };
  };
  /** Runs commands side by side. */
  const record = (...lines: string[]) =>
    Promise.all(
      lines.map(async (line) => {
        session[line] = await run(line);
      }),
    );
  /** Records a command once the work in the background, on which its result depends, is done. */
  const recordOnce = (line: string, result: object) =>
    expect
      .poll(() => record(line).then(() => session[line]), { interval: 200, timeout: 120_000 })
      .toMatchObject(result);
  const stop = async (id: string) => {
    cluster.process(id).signal('SIGTERM');
    await exitOf(cluster.process(id));
  };

  await record('write orders.1 alice --op-id op-1');
  await record('write logs.1 {"a":1} --op-id op-2', 'write orders.1 bob --op-id op-3');
  const idle = { state: 'serving', registers: 2, lag: 0, pending: 0 };
  await recordOnce('status', { lines: [{ members: [{ ...idle, note: expect.stringContaining('writes') }, idle] }] });
  await record(
    ...['read orders.1', 'read orders.2', 'read ..', 'list --values', 'list nothing.>', 'export', 'members list'],
    ...['members verify', 'stream info # without a stream', 'backup ~/n1.backup --member n1', 'verify ~/nothing'],
    'init --id b1 --members b1 --data ~/b1',
  );
  await record('stream create', 'restore ~/n1.backup --id a1 --members a1 --data ~/a1', 'verify ~/n1.backup');
  await recordOnce('stream verify', { code: 0 });
  await record('stream info', 'stream repair', 'watch orders.> --from start --count 1', 'verify ~/a1');
  await record('stream backup ~/stream.backup');

  await writeFile(
    join(directory, 'lines'),
    '{"register":"logs.5","value":5}\n{"register":"orders.1","value":"carol"}\n',
  );
  await record('import ~/lines', 'compact ~/a1', 'init --id b1 --members b1 --data ~/b1 # again');
  await record('init --learner --id n3 --data ~/n3', 'assign ~/b1 --prefix orders --accept-loss');
  cluster.start('n3', join(directory, 'n3'));
  await record('members add n3');
  await stop('n3');
  await record('init --learner --id n3 --data ~/n3-new', 'members remove n7');
  cluster.start('n3', join(directory, 'n3-new'));
  for (const line of ['members replace n3', 'members home n2', 'members remove n3']) await record(line);

  await record('retire logs --before 3 --dry-run');
  for (const line of ['logs --before 3', 'orders.1', 'events --keep 30d']) await record(`retire ${line} --yes`);
  const erased = { state: 'erased' };
  await recordOnce('retired', {
    lines: [{ stores: [erased, erased], stream: { state: expect.stringMatching(/^(erased|removed)$/) } }],
  });
  await record('retired orders.1', 'retired logs.5', 'read orders.1 # retired', 'write logs.2 late --op-id op-4');

  await record('cell set config 1');
  await record('cell get config', 'cell follow config');
  // A release without cells must end with as many registers.
  await run('write config.1 1');

  await stop('n1');
  const down = { note: expect.stringMatching(/^last heard/) };
  await recordOnce('status --timeout 1000', { lines: [{ members: [down, { state: 'serving' }] }] });
  await record('write orders.3 x --op-id op-5 --timeout 1000', 'members rewrite --from ~/n1 --to ~/new/c1');
  return session;
}
