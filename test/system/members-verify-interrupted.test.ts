import type { NatsConnection } from 'nats';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { verifyMembers } from '../../src/cli/admin/verify/verify.ts';
import { DIGEST_HEADER } from '../../src/common/formats/page-digest.ts';
import { createRegisters } from '../../src/index.ts';
import { run } from '../cli/support.ts';
import { type Cluster, startCluster } from '../support/cluster.ts';

let cluster: Cluster;
beforeAll(async () => {
  cluster = await startCluster();
  await cluster.ready();
  await createRegisters(cluster.connection, { timeoutMs: 60_000 }).write('orders.1', 'alice');
});
afterAll(() => cluster?.stop());

/** Compares the members, and lets something happen before the first request for a digest is sent. */
function verifyAround(happen: () => Promise<unknown>) {
  let happened: Promise<unknown> | undefined;
  const answers: { readonly bytes: Buffer; readonly digest: string | undefined }[] = [];
  const request: NatsConnection['request'] = async (subject, payload, options) => {
    if (!options?.headers?.has(DIGEST_HEADER)) return await cluster.connection.request(subject, payload, options);
    happened ??= happen();
    await happened;
    const answer = await cluster.connection.request(subject, payload, options);
    answers.push({ bytes: Buffer.from(answer.data), digest: answer.headers?.get(DIGEST_HEADER) });
    return answer;
  };
  const connection: NatsConnection = Object.assign(Object.create(cluster.connection), { request });
  const options = { prefix: 'register', timeoutMs: 10_000, onProgress: () => undefined };
  return verifyMembers(connection, options).then((verified) => ({ ...verified, answers }));
}

test('members that agree send a digest, and no value', async () => {
  const { outcome, answers } = await verifyAround(async () => undefined);
  expect(outcome).toBe('agree');
  expect(answers.map(({ digest }) => digest)).toEqual(Array(3).fill(expect.stringMatching(/^[0-9a-f]{64}$/)));
  expect(answers.filter(({ bytes }) => bytes.includes('alice'))).toEqual([]);
});

test('a member that stops in the middle was not compared', async () => {
  const verified = await verifyAround(() => cluster.kill('n3'));
  cluster.start('n3');
  await cluster.ready();
  expect(verified).toMatchObject({ outcome: 'incomplete', notCompared: [{ member: 'n3' }] });
});

test('a member that restarts between two requests is compared', async () => {
  const restart = async () => {
    await cluster.kill('n2');
    cluster.start('n2');
    await cluster.ready();
  };
  expect(await verifyAround(restart)).toMatchObject({ outcome: 'agree' });
});

test('a change of members in the middle leaves the comparison incomplete', async () => {
  const change = () => run(['members', 'home', 'n2'], { env: { STELE_NATS: cluster.url } });
  const { outcome, notCompared } = await verifyAround(change);
  expect(outcome).toBe('incomplete');
  expect(notCompared.map(({ reason }) => reason)).toContain('the members changed meanwhile');
});
