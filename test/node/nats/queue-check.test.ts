import type { NatsConnection } from 'nats';
import { expect, test, vi } from 'vitest';
import { refused } from '../../../src/common/contract/outcomes.ts';
import { createRegisters } from '../../../src/index.ts';
import { QueueCheck } from '../../../src/node/nats/queue-check.ts';
import { Intake } from '../../../src/node/nats/service/intake.ts';
import { startRegisterService } from '../../../src/node/nats/service/service.ts';
import { connectTo } from '../../support/connect.ts';
import { FakeMember } from '../../support/fake-member.ts';
import { natsServer } from '../../support/host.ts';

const MEMBERS = ['n1', 'n2', 'n3'];

/** Starts the checks of three members. They share a connection, so that flushing it settles all their messages. */
async function startChecks() {
  const connection = await connectTo((await natsServer()).url);
  const warned: string[] = [];
  const checks = new Map<string, QueueCheck>();
  const restart = (member: string) => {
    checks.get(member)?.stop();
    const onDuplicates = () => void warned.push(member);
    const onFailure = (error: unknown) => void warned.push(String(error));
    checks.set(member, new QueueCheck({ connection, member, onDuplicates, onFailure }));
  };
  /** Lets members probe, and returns those that are in doubt afterwards. */
  const probe = async (rounds: number, members = MEMBERS) => {
    for (let round = 0; round < rounds; round += 1) {
      for (const member of members) checks.get(member)?.sendCanary(MEMBERS.filter((other) => other !== member));
      for (const _step of ['probe', 'probe for a new process', 'receipt']) await connection.flush();
    }
    return MEMBERS.filter((member) => checks.get(member)?.hasDuplicates);
  };
  MEMBERS.forEach(restart);
  await probe(1);
  return { connection, warned, restart, probe };
}

function publishReceipts(connection: NatsConnection, members: readonly string[], probe = 'process 1 0'): void {
  for (const member of members) connection.publish(`_register.@.queue.receipt.${member}`, probe);
}

test('a sound server raises no doubt, nor do repeated receipts and stray messages', async () => {
  const { connection, warned, probe } = await startChecks();
  publishReceipts(connection, ['n1', 'n1']);
  publishReceipts(connection, ['n1', 'n2'], '{"stream":"other"}');
  expect([await probe(20), warned]).toEqual([[], []]);
});

test('a duplicate is remembered through restarts and silence, until all members have probed for a while', async () => {
  const { connection, warned, restart, probe } = await startChecks();
  publishReceipts(connection, ['n1', 'n2']);
  expect(await probe(1)).toEqual(MEMBERS);
  restart('n2');
  expect(await probe(1, ['n2'])).toEqual(MEMBERS);
  expect(await probe(40, ['n1', 'n2'])).toEqual(MEMBERS);
  expect(await probe(20)).toEqual(MEMBERS);
  expect(await probe(15)).toEqual([]);
  expect(warned.toSorted()).toEqual(['n1', 'n2', 'n2', 'n3']);
});

test.each([
  { by: 'the member', code: 429, outcome: 'unknown', error: 'STELE_UNKNOWN' },
  { by: 'the member', code: 503, outcome: 'unknown', error: 'STELE_UNKNOWN' },
  { by: 'the intake', code: 429, outcome: 'unknown', error: 'STELE_UNKNOWN' },
  { by: 'the member', code: 413, outcome: 'refused', error: 'STELE_REFUSED' },
])('with duplicates, a write that $by refuses with $code is $outcome in every form', async (row) => {
  const connection = await connectTo((await natsServer()).url);
  const [member, intake] = [new FakeMember(), new Intake()];
  if (row.by === 'the intake') vi.spyOn(intake, 'take').mockImplementation(({ refuse }, request) => refuse(request, 0));
  else vi.spyOn(member, 'write').mockImplementation((_name, _proposal, done) => done(refused(row.code, 'No.')));
  const options = { settings: { valueBytesMax: 100 }, newOpId: () => 'op', version: '1.2.3' };
  const service = await startRegisterService({ ...options, connection, member, intake, hasDuplicates: () => true });
  service.takeWrites(true);
  service.open();
  for (const subject of ['register.write.a', 'register.write']) {
    const { headers } = await connection.request(subject, '{"register":"a","value":1}', { timeout: 30_000 });
    expect(headers?.get('Register-Outcome')).toBe(row.outcome);
  }
  const registers = createRegisters(connection, { timeoutMs: row.outcome === 'unknown' ? 500 : 30_000 });
  const batch = [1, 2, 3].map((at) => registers.write(`a.${at}`, at).catch(({ code }) => code));
  expect(await Promise.all(batch)).toEqual([row.error, row.error, row.error]);
});
