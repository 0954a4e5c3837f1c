import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { RequestStrategy } from 'nats';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { gatherStatus } from '../../src/cli/admin/cluster/gather.ts';
import { createRegisters } from '../../src/client/index.ts';
import { subjectsOf } from '../../src/common/contract/subjects.ts';
import { encodePulled, JOURNAL_START, type Pulled } from '../../src/common/formats/journal.ts';
import { NO_EPOCH } from '../../src/protocol/epochs.ts';
import { run } from '../cli/support.ts';
import { type Cluster, startCluster } from '../support/cluster.ts';
import { fill } from '../support/fill.ts';
import { temporaryDirectory } from '../support/host.ts';
import { pullJournal, pullUntil } from '../support/journal.ts';
import { PATIENT } from '../support/patient.ts';

let cluster: Cluster;
beforeAll(async () => {
  cluster = await startCluster();
  await cluster.ready();
});
afterAll(() => cluster?.stop());

async function all<T>(items: AsyncIterable<T>): Promise<T[]> {
  const found: T[] = [];
  for await (const item of items) found.push(item);
  return found;
}

test('a learner under the name of a member that still serves leaves the answers to that member', async () => {
  const names = Array.from({ length: 2_000 }, (_, at) => `old.${at}`);
  const registers = createRegisters(cluster.connection, { timeoutMs: 60_000 });
  await fill(registers, names);
  const dataDir = join(await temporaryDirectory(), 'n3');
  const env = { STELE_NATS: cluster.url };
  expect(await run(['init', '--learner', '--id', 'n3', '--data', dataDir], { env })).toMatchObject({ code: 0 });
  cluster.start('n3', dataDir);
  const learners = async () =>
    (await gatherStatus(cluster.connection, 1_000)).filter(({ epoch }) => epoch === NO_EPOCH);
  await expect.poll(learners).toHaveLength(1);

  const { pullOf, changeOf, streamCheckOf } = subjectsOf();
  for (const subject of [pullOf('n3'), changeOf('n3'), streamCheckOf('n3')]) {
    const options = { strategy: RequestStrategy.Timer, maxWait: 1_000 };
    const answers = await cluster.connection.requestMany(subject, '{"commit":0,"retirements":true}', options);
    expect(await all(answers), subject).toHaveLength(1);
  }
  const pages = await pullUntil(cluster.connection, 'n3', names.length);
  expect(new Set(pages.map(({ sender }) => `${sender.storeId} in epoch ${sender.epoch}`)).size).toBe(1);
});

test('beside a learner that answers for the member, as those of earlier releases do, all pages are of the member', async () => {
  const { connection } = cluster;
  const pageOf = (epoch: number, commit: number): Pulled => ({
    type: 'pulled',
    sender: { cluster: 'c', member: 'm', storeId: `of ${epoch}`, epoch, incarnation: 1, session: 's', commits: 3 },
    next: { commit: commit + 1, skip: 0 },
    registers: [{ name: `r${commit}`, accepted: null, decided: false }],
  });
  const subscription = connection.subscribe(subjectsOf().pullOf('m'), {
    callback: (_, message) => {
      const { commit } = message.json<typeof JOURNAL_START>();
      for (const epoch of [NO_EPOCH, 0]) message.respond(encodePulled(pageOf(epoch, commit)));
    },
  });
  const pages = await all(pullJournal(connection, subjectsOf(), 'm', JOURNAL_START, 1_000));
  subscription.unsubscribe();
  expect(pages.map(({ sender, registers }) => [sender.epoch, registers[0]?.name])).toEqual([
    [0, 'r0'],
    [0, 'r1'],
    [0, 'r2'],
  ]);
});

/** Answers for the status of n2 as a process on a new store does, before the members refuse it. */
async function secondProcessOfN2(prefix = 'register') {
  const { connection } = cluster;
  const member = (await gatherStatus(connection, 5_000)).find((answer) => answer.member === 'n2');
  const data = { ...member, prefix, state: 'joining', storeId: 'f'.repeat(32), registers: 0 };
  const subscription = connection.subscribe('$SRV.STATS.register', {
    callback: (_, message) => void message.respond(JSON.stringify({ version: member?.version, endpoints: [{ data }] })),
  });
  onTestFinished(() => subscription.unsubscribe());
  await connection.flush();
  return { realStoreId: member?.storeId };
}

test('of two processes under one id, the list of members shows the one that serves', async () => {
  const { realStoreId } = await secondProcessOfN2();
  const { stdout } = await run(['members', 'list'], { env: { STELE_NATS: cluster.url } });
  expect(stdout).toMatch(new RegExp(`^n2 +serving +${realStoreId}$`, 'm'));
});

test('no learner is created while only a new store answers under the id of a member', async () => {
  await secondProcessOfN2('deserted');
  const dataDir = join(await temporaryDirectory(), 'n4');
  const result = await run(['init', '--learner', '--id', 'n4', '--data', dataDir, '--prefix', 'deserted'], {
    env: { STELE_NATS: cluster.url },
  });
  expect(result).toMatchObject({ code: 3, stderr: expect.stringContaining('No member serves yet') });
  expect(existsSync(dataDir)).toBe(false);
});

test.each([
  { members: ['n1', 'n2'], code: 3, sentence: 'No member but n1 answers' },
  { members: ['n1'], code: 2, sentence: 'n1 is the only member' },
])(
  'no learner is created if, of $members, only the member of its name answers',
  async ({ members, code, sentence }) => {
    const own = await startCluster({ members });
    onTestFinished(() => own.stop());
    await own.ready();
    await createRegisters(own.connection, PATIENT).write('a', 1);
    for (const other of members.slice(1)) await own.kill(other);
    const dataDir = join(await temporaryDirectory(), 'n1');
    const init = (id: string) => run(['init', '--learner', '--id', id, '--data', dataDir, '--nats', own.url]);
    await expect.poll(() => init('n1')).toMatchObject({ code, stderr: expect.stringContaining(sentence) });
    expect(existsSync(dataDir)).toBe(false);
    await expect.poll(() => init('n3')).toMatchObject({ code: 0 });
  },
);
