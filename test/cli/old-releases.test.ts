import { expect, test } from 'vitest';
import { askCluster } from '../../src/cli/admin/cluster/present.ts';
import { problemWithReleases } from '../../src/cli/admin/cluster/releases.ts';
import { subjectsOf } from '../../src/common/contract/subjects.ts';
import { createRegisters } from '../../src/index.ts';
import { NO_EPOCH } from '../../src/protocol/epochs.ts';
import { createDecisionsStream, jetStreamConfig } from '../support/decisions-stream.ts';
import { Embedding } from '../support/embedding.ts';
import { temporaryDirectory } from '../support/host.ts';
import { undo } from '../support/undo.ts';
import { run } from './support.ts';

const PATIENT = { timeout: 30_000 };
const NAMED = 'o1 runs stele 0.9.0, but the oldest supported release is 0.10.0. Back up with `stele backup`, stop';

test.each([
  ['0.1.0', true],
  ['0.9.12', true],
  ['0.10.0', false],
  ['0.11.0-rc.1', false],
  ['1.0.0', false],
])('the release %s is too old: %s', (version, isOld) => {
  const problem = problemWithReleases([{ member: 'n1', version }]);
  expect(problem).toEqual(isOld ? expect.stringContaining(`n1 runs stele ${version}, but`) : undefined);
});

/** Starts a member with one register, and something beside it that reports the release 0.9.0. */
async function startWorld(old: object = { member: 'o1', epoch: NO_EPOCH }) {
  const { config, remove } = await jetStreamConfig();
  undo.add(remove);
  const embedding = await Embedding.begin({ config });
  undo.add(() => embedding.end());
  const client = await embedding.connect();
  await createDecisionsStream(client);
  const { node } = await embedding.node(await embedding.connect());
  await expect.poll(() => node.status().takesWrites, PATIENT).toBe(true);
  const registers = createRegisters(client, { timeoutMs: PATIENT.timeout });
  await registers.write('users.17', 'ada');
  const [status] = await askCluster(client, subjectsOf());
  const answer = JSON.stringify({ version: '0.9.0', endpoints: [{ data: { ...status, storeId: 'old', ...old } }] });
  const answering = client.subscribe('$SRV.STATS.register', { callback: (_, message) => void message.respond(answer) });
  await client.flush();
  const stop = async () => {
    answering.unsubscribe();
    await client.flush();
  };
  return { registers, stop, stele: (...args: string[]) => run([...args, '--nats', embedding.server.url]) };
}

test('tools that change or certify something refuse an old observer by name, until it is stopped', async () => {
  const { registers, stele, stop } = await startWorld();
  const changes = ['members add n2', 'members replace n1', 'members remove n1', 'members home n1', 'stream repair'];
  const commands = [...changes, 'retire users --yes', 'members verify', 'stream verify'];
  for (const command of [...commands, 'retired']) {
    const refused = { code: 3, stdout: '', stderr: expect.stringContaining(NAMED) };
    expect(await stele(...command.split(' ')), command).toMatchObject(refused);
  }
  expect(await registers.read('users.17')).toBe('ada');
  await stop();
  expect(await stele('retire', 'users', '--yes')).toMatchObject({ code: 0 });
  await expect.poll(async () => (await stele('retired')).stdout, PATIENT).toMatch(/^n1 +member +erased/m);
}, 120_000);

test('tools that show or copy go on beside it', async () => {
  const { stele } = await startWorld();
  const directory = await temporaryDirectory();
  expect(await stele('status')).toMatchObject({ code: 0, stdout: expect.stringContaining(`warning: ${NAMED}`) });
  expect(await stele('export')).toMatchObject({
    code: 0,
    stdout: expect.stringContaining('"value":"ada"'),
    stderr: expect.stringContaining(`warning: ${NAMED}`),
  });
  const copies = [`backup --member n1 ${directory}/n1`, `stream backup ${directory}/stream`];
  for (const command of [...copies, 'members list', 'retire users --dry-run', 'retire users --keep forever'])
    expect(await stele(...command.split(' ')), command).toMatchObject({ code: 0 });
}, 120_000);

test('the release of a member does not hinder its own removal, but that of its learner does', async () => {
  const ofMember = await startWorld({});
  expect((await ofMember.stele('members', 'remove', 'n1')).stderr).toContain('n1 is the last member');
  const ofLearner = await startWorld({ epoch: NO_EPOCH, state: 'joining' });
  expect((await ofLearner.stele('members', 'replace', 'n1')).stderr).toContain('n1 runs stele 0.9.0');
}, 120_000);

test('a member whose status lacks the fields of later releases is named, and not overlooked', async () => {
  const later = ['epoch', 'takesWrites', 'settings', 'behindMs', 'savingMs', 'learners'];
  const { stele } = await startWorld({ member: 'o1', ...Object.fromEntries(later.map((field) => [field, undefined])) });
  expect(await stele('retired')).toMatchObject({ code: 3, stderr: expect.stringContaining(NAMED) });
}, 120_000);
