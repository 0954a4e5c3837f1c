import { cp, readdir, readlink } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { createRegisters } from '../../../src/index.ts';
import { run } from '../../cli/support.ts';
import { ROOT } from '../../docs/page.ts';
import { type Cluster, startCluster } from '../../support/cluster.ts';
import { MAIN } from '../../support/command.ts';
import { temporaryDirectory } from '../../support/host.ts';
import { longTest } from '../../support/long.ts';
import { quoted } from '../engines/shell.ts';
import { type Fault, fails, type NumberedCall, type Performer, prints, Stage } from './stage.ts';

const COMPLETE = ['decided.stream.backup', 'n2.backup', 'n3.backup'];

const stage = new Stage();
const home = join(stage.directory, 'sets');
let cluster: Cluster;
let members: string;
let calls: readonly NumberedCall[];

const real: Performer = ({ args }) =>
  `STELE_NATS=${cluster.url} exec ${[process.execPath, MAIN, ...args].map(quoted).join(' ')}`;

/** Repeats what the real command has given before, which is much quicker. */
const recorded: Performer = ({ args }) => {
  if (args[0] === 'members') return prints(members);
  if (!args.includes('backup')) return '';
  const [from, to = ''] = args[0] === 'stream' ? [COMPLETE[0], args[2]] : ['n2.backup', args[1]];
  return `cp "$STAGE/recorded/${from}" ${quoted(to)}`;
};

const backUp = (performer: Performer, fault?: Fault) =>
  stage.run([join(ROOT, 'deploy/backup.sh'), '--sets', '2', 'sets'], performer, fault);
const listSets = async () => (await readdir(home)).filter((name) => /^\d{8}-/.test(name)).sort();
const filesOf = async (set: string) => (await readdir(join(home, set))).sort();

beforeAll(async () => {
  cluster = await startCluster({ config: `jetstream { store_dir: "${join(stage.directory, 'jetstream')}" }` });
  await cluster.ready();
  await run(['stream', 'create', '--nats', cluster.url]);
  await createRegisters(cluster.connection, { timeoutMs: 60_000 }).write('orders.1', 'alice');
  await run(['stream', 'repair', '--nats', cluster.url]);
  ({ calls } = await backUp(real));
  await cp(join(home, 'latest'), join(stage.directory, 'recorded'), { recursive: true, dereference: true });
  members = (await run(['members', 'list', '--json', '--nats', cluster.url])).stdout;
});
afterAll(async () => {
  await cluster?.stop();
  stage.remove();
});

test('a set has the stream, saved after the members, and is restored without accepting a loss', async () => {
  expect(await filesOf('latest')).toEqual(COMPLETE);
  expect(calls.findLast(({ text }) => text.includes('backup /'))?.text).toMatch(/^stele stream backup/);
  const files = COMPLETE.map((file) => join(home, 'latest', file));
  const data = await temporaryDirectory();
  expect(await run(['restore', ...files, '--id', 'a', '--members', 'a', '--data', data])).toMatchObject({ code: 0 });
});

test('the backups of the members begin together, because a restore doubts those that are a minute apart', async () => {
  // Each ends only once both have begun.
  const awaitOther = `: >"$STAGE/begun.$$"; for _ in {1..100}; do set -- "$STAGE"/begun.*; [ $# = 2 ] && break; /bin/sleep 0.1; done`;
  const together: Performer = (call) =>
    call.args[0] === 'backup' ? `${awaitOther}; [ $# = 2 ] && ${recorded(call)}` : recorded(call);
  expect(await backUp(together)).toMatchObject({ code: 0 });
  expect(await filesOf('latest')).toEqual(COMPLETE);
});

test('members that fail together, as on a slow link, are tried one at a time', async () => {
  let tries = 0;
  const crowded: Performer = (call) => (call.args[0] === 'backup' && ++tries <= 2 ? fails('too slow') : recorded(call));
  expect(await backUp(crowded)).toMatchObject({ code: 0, stderr: 'too slow\ntoo slow\n' });
  expect(await filesOf('latest')).toHaveLength(COMPLETE.length);
  expect(await backUp(recorded)).toMatchObject({ code: 0 });
});

longTest.each(['an error', 'a hang'] as const)(
  'after %s of any call it keeps a complete set, and fails unless it has made one',
  { timeout: 900_000 },
  async (by) => {
    for (const at of calls) {
      const before = await listSets();
      const { code, isStruck, said } = await backUp(recorded, { at, by });
      // Another member's backup will do, and the stream is backed up without its info.
      const isReplaceable = /\/n\d\.backup|stream info/.test(at.text);
      expect([isStruck, code], said).toEqual([true, isReplaceable ? 0 : at.text.includes('stream') ? 3 : 1]);
      // Only a complete set pushes an older one out.
      const made = code === 1 ? [] : [await readlink(join(home, 'latest'))];
      expect(await listSets()).toEqual([...before.slice(code === 0 ? -1 : 0), ...made]);
      if (code === 0) expect(await filesOf('latest')).toHaveLength(COMPLETE.length);
      expect(await backUp(recorded)).toMatchObject({ code: 0 });
      expect(await filesOf('latest')).toEqual(COMPLETE);
    }
  },
);

longTest(
  'while JetStream is down it keeps the backups of the members, fails, and pushes no complete set out',
  async () => {
    const complete = await listSets();
    await cluster.reloadNats('');
    const partial: string[] = [];
    for (const _ of ['first', 'second', 'third']) {
      expect(await backUp(real)).toMatchObject({
        code: 3,
        stderr: expect.stringContaining('stream could not be backed up'),
      });
      expect(await filesOf('latest')).toEqual(['lacks-stream', 'n2.backup', 'n3.backup']);
      partial.push(await readlink(join(home, 'latest')));
      expect(await listSets()).toEqual([...complete, ...partial.slice(-2)]);
    }
  },
);
