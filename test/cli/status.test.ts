import { setTimeout as sleep } from 'node:timers/promises';
import { describe, expect, test } from 'vitest';
import { answersOf } from '../../src/cli/admin/cluster/answers.ts';
import { gatherStatus } from '../../src/cli/admin/cluster/gather.ts';
import { tableOf } from '../../src/cli/commands/status.ts';
import { explained } from '../../src/cli/failure.ts';
import { reportOf } from '../../src/cli/status/report.ts';
import type { MemberStatus, ServiceStatus } from '../../src/common/contract/status.ts';
import { startRegisterService } from '../../src/node/nats/service/service.ts';
import { connectTo } from '../support/connect.ts';
import { FakeMember } from '../support/fake-member.ts';
import { natsServer, until } from '../support/host.ts';
import { undo } from '../support/undo.ts';
import { openWire } from '../support/wire.ts';
import { run, start } from './support.ts';

class Saying extends FakeMember {
  readonly #given: Partial<MemberStatus>;

  constructor(given: Partial<MemberStatus>) {
    super();
    this.#given = given;
  }

  override status(): MemberStatus {
    return { ...super.status(), ...this.#given };
  }
}

/** Starts the members of a cluster, each with a connection of its own, as separate processes have. */
async function cluster(url: string, prefix: string, given: Partial<MemberStatus>, ids = ['n1', 'n2', 'n3']) {
  for (const member of ids) {
    const connection = await connectTo(url);
    const service = await startRegisterService({
      connection,
      prefix,
      member: new Saying({ member, storeId: `${prefix}-${given.cluster}-${member}`, ...given }),
      settings: { valueBytesMax: 65_536 },
      newOpId: () => 'op',
      version: '1.2.3',
    });
    service.open();
    await connection.flush();
  }
}

async function answers(url: string): Promise<ServiceStatus[]> {
  return await gatherStatus(await connectTo(url), 2_000);
}

describe('one prefix and one cluster', () => {
  test('the service of another prefix is not taken for one that is stopped (3), and is found by its prefix (0)', async () => {
    const { url } = await natsServer();
    await cluster(url, 'other', { cluster: 'stele' });
    const [stopped, other] = await Promise.all([
      run(['status', '--nats', url, '--prefix', 'register']),
      run(['status', '--nats', url, '--prefix', 'other', '--json']),
    ]);
    expect(stopped).toMatchObject({ code: 3, stdout: '' });
    expect(stopped.stderr).toMatch(/on the prefix register.*--prefix other --cluster stele/);
    expect(other.code).toBe(0);
    expect(JSON.parse(other.stdout)).toMatchObject({ prefix: 'other', cluster: 'stele', quorum: true, clash: null });
  });

  test('the only cluster that answers is shown where no prefix is given, and of several the one of the default', async () => {
    const { url } = await natsServer();
    await cluster(url, 'other', { cluster: 'stele' });
    const only = await run(['status', '--nats', url]);
    expect(only).toMatchObject({ code: 0, stdout: expect.stringMatching(/^cluster stele, prefix other\n/) });
    await cluster(url, 'third', { cluster: 'blue' });
    const several = await run(['status', '--nats', url]);
    expect(several).toMatchObject({ code: 3, stdout: '' });
    expect(several.stderr).toMatch(/--prefix other --cluster stele; --prefix third --cluster blue/);
    const named = await run(['status', '--nats', url, '--cluster', 'blue']);
    expect(named).toMatchObject({ code: 0, stdout: expect.stringMatching(/^cluster blue, prefix third\n/) });
    await cluster(url, 'register', { cluster: 'red' });
    const own = await run(['status', '--nats', url]);
    expect(own).toMatchObject({ code: 0, stdout: expect.stringMatching(/^cluster red, prefix register\n/) });
  });

  test('several prefixes are shown together: a quorum of each (0), or a prefix without an answer is named (3)', async () => {
    const { url } = await natsServer();
    await cluster(url, 'stele.0', { cluster: 'red' });
    await cluster(url, 'stele.1', { cluster: 'blue' });
    const [both, more] = await Promise.all([
      run(['status', '--nats', url, '--prefix', 'stele.0,stele.1']),
      run(['status', '--nats', url, '--prefix', 'stele.2,stele.1,stele.3', '--json']),
    ]);
    expect(both.code).toBe(0);
    expect(both.stdout).toMatch(/^cluster red, prefix stele.0\n.*\n\ncluster blue, prefix stele.1\n.*quorum: yes/s);
    expect(more.code).toBe(3);
    expect(more.stderr).toContain('No member answered on the prefix stele.2 or stele.3');
    const lines = more.stdout.trimEnd().split('\n');
    expect(lines.map((line) => JSON.parse(line))).toMatchObject([{ cluster: 'blue' }, { outcome: 'unavailable' }]);
  });

  test('two of different names on one prefix: one must be chosen, and is shown alone', async () => {
    const { url } = await natsServer();
    await cluster(url, 'register', { cluster: 'red' });
    await cluster(url, 'register', { cluster: 'blue' }, ['n1']);
    const all = await answers(url);
    expect(() => answersOf(all, 'register', undefined)).toThrow(/--cluster \(blue, red\)/);
    expect(reportOf(answersOf(all, 'register', 'red'))).toMatchObject({ quorum: true, serving: 3 });
    expect(reportOf(answersOf(all, 'register', 'blue'))).toMatchObject({ quorum: false, serving: 1 });
    expect(() => answersOf(all, 'register', 'green')).toThrow(/No member of the cluster green/);
  });

  test('two of one name and other members are a clash, and no quorum', async () => {
    const { url } = await natsServer();
    await cluster(url, 'register', { cluster: 'stele' }, ['n1', 'n2']);
    await cluster(url, 'register', { cluster: 'stele', members: ['n3'] }, ['n3']);
    const report = reportOf(answersOf(await answers(url), 'register', undefined));
    expect(report).toMatchObject({ quorum: false, clash: expect.stringContaining('of n1, n2, n3; of n3') as string });
    expect(tableOf(report)).toMatch(/^clash: .*\nquorum: no,/m);
  });

  test('two of one name and equal members, on other stores, are a clash, and no quorum', async () => {
    const { url } = await natsServer();
    await cluster(url, 'register', { cluster: 'stele' }, ['n1', 'n2']);
    await cluster(url, 'register', { cluster: 'stele', storeId: 'another' }, ['n1', 'n2']);
    const report = reportOf(answersOf(await answers(url), 'register', undefined));
    expect(report).toMatchObject({
      quorum: false,
      clash: expect.stringMatching(/from two different stores/) as string,
    });
    expect(tableOf(report)).toContain('store another');
  });

  test('a clash that a member itself hears of is shown, and no quorum', async () => {
    const { url } = await natsServer();
    const clash = 'the cluster blue serves on this prefix too';
    await cluster(url, 'register', { cluster: 'stele', clash } as Partial<MemberStatus>);
    const report = reportOf(answersOf(await answers(url), 'register', undefined));
    expect(report).toMatchObject({ quorum: false, clash: `n1 says: ${clash}` });
  });
});

describe('what keeps it from an answer is named, and the service is not called absent', () => {
  test('a user who may not ask (3)', async () => {
    const server = await natsServer(
      'authorization { users: [ { user: m, password: m }, { user: u, password: u, permissions: { publish: ["register.>"] } } ] }',
    );
    await cluster(`nats://127.0.0.1:${server.port}`, 'register', {}, []);
    const { code, stderr } = await run([
      'status',
      '--nats',
      `nats://u:u@127.0.0.1:${server.port}`,
      '--timeout',
      '30000',
    ]);
    expect(code).toBe(3);
    expect(stderr).toMatch(/does not permit this user to publish on \$SRV\.STATS\.register/);
    expect(stderr).not.toContain('service is not');
  });

  test('members that listen, and do not answer (3)', async () => {
    const { url } = await natsServer();
    const frozen = await connectTo(url);
    frozen.subscribe('$SRV.STATS.register');
    await frozen.flush();
    const { code, stderr } = await run(['status', '--nats', url, '--timeout', '200']);
    expect([code, stderr]).toEqual([3, expect.stringMatching(/No member answered within 200 ms.*may be slow/)]);
  });

  test('a user who may not hear the answers', async () => {
    const { port } = await natsServer(
      'authorization { users: [ { user: u, password: u, permissions: { subscribe: ["x"] } } ] }',
    );
    const connection = await connectTo(`127.0.0.1:${port}`, { user: 'u', pass: 'u' });
    const failure = await gatherStatus(connection, 30_000).catch(explained);
    expect(failure).toMatchObject({
      message: expect.stringMatching(/not permit this user to subscribe on _INBOX.*Set --inbox-prefix/),
    });
  });

  test('a wrong password (3), which is not shown', async () => {
    const { port } = await natsServer('authorization { user: u, password: right }');
    const nats = `nats://u:wrong-secret@127.0.0.1:${port}`;
    const { code, stdout, stderr } = await run(['status', '--json'], { env: { STELE_NATS: nats, STELE_DEBUG: '1' } });
    expect(code).toBe(3);
    expect(JSON.parse(stdout)).toMatchObject({ code: 403, reason: 'STELE_NATS_TURNED_AWAY' });
    expect(stderr).toMatch(/does not accept the credentials/);
    expect(`${stdout}${stderr}`).not.toContain('wrong-secret');
  });

  test('a connection that is lost meanwhile', async () => {
    const { port } = await natsServer();
    const wire = await openWire(port);
    const connection = await connectTo(wire.url);
    const listener = await connectTo(`127.0.0.1:${port}`);
    const asked = new Promise<void>((resolve) => {
      listener.subscribe('$SRV.STATS.register', { callback: () => resolve() });
    });
    await listener.flush();
    const gathering = gatherStatus(connection, 30_000);
    await asked;
    wire.cut();
    await expect(gathering).rejects.toThrow(/connection to NATS was lost/);
  });
});

test.each([[[]], [['n1']]])('members that need over a second are awaited, if %j answer at once', async (near) => {
  const { url, port } = await natsServer();
  const wire = await openWire(port);
  const all = ['n1', 'n2', 'n3'];
  const peers = all.map((member) => ({ member, up: true, incarnation: 1, silentMs: 0 }));
  await cluster(url, 'register', { peers }, near);
  await cluster(wire.url, 'register', { peers }, all.slice(near.length));
  wire.set({ delayMs: 600 });
  const { stdout } = await run(['status', '--nats', url]);
  wire.heal();
  expect(stdout).toContain('quorum: yes, 3 of 3 members up');
});

test('--watch shows the status again and again, also after a time without an answer, until it is asked to end', async () => {
  const server = await natsServer();
  await cluster(server.url, 'register', {});
  const running = start(['status', '--watch', '--nats', server.url, '--timeout', '500']);
  undo.add(() => running.process.kill('SIGKILL'));
  await running.untilPrinted(/quorum: yes.*quorum: yes/s);
  await server.kill();
  await running.untilPrinted(/^stele: .*(No member answered|lost before)/m);
  const { length } = running.printed();
  await natsServer('', server.port);
  await until(() => running.printed().slice(length).includes('quorum: yes'));
  running.process.kill('SIGTERM');
  expect(await running.ended).toMatchObject({ code: 0 });
});

test('--expect-down succeeds only if NATS says of each silent member that it does not listen', async () => {
  const server = await natsServer();
  const expectDown = (...flags: string[]) => run(['status', '--expect-down', '--nats', server.url, ...flags]);
  expect(await expectDown()).toMatchObject({ code: 0, stdout: 'quorum: no, no member is connected to NATS\n' });
  await cluster(server.url, 'other', {});
  expect(await expectDown('--timeout', '300')).toMatchObject({ code: 3 });
  await cluster(server.url, 'register', {}, ['n1']);
  expect(await expectDown()).toMatchObject({ code: 0, stdout: expect.stringContaining('quorum: no, 1 of 3') });

  const frozen = await connectTo(server.url);
  frozen.subscribe('_register.n2.status.get');
  await frozen.flush();
  expect(await expectDown()).toMatchObject({ code: 3, stderr: expect.stringContaining('has a connection of n2,') });
  await cluster(server.url, 'register', {}, ['n2', 'n3']);
  expect(await expectDown()).toMatchObject({ code: 1, stdout: expect.stringContaining('quorum: yes') });
  await server.kill();
  expect(await expectDown()).toMatchObject({ code: 3 });
});

test('an observer that is farther away than the members is shown too', async () => {
  const { url } = await natsServer();
  await cluster(url, 'register', { cluster: 'stele', learners: [{ member: 'o1', storeId: 'of-o1' }] });
  const connection = await connectTo(url);
  const identity = { prefix: 'register', cluster: 'stele', member: 'o1', storeId: 'of-o1', epoch: -1 };
  const status = { ...new Saying({}).status(), ...identity, takesWrites: false };
  const answer = JSON.stringify({ version: '1.2.3', endpoints: [{ data: status }] });
  connection.subscribe('$SRV.STATS.register', {
    callback: (_, message) => void sleep(300).then(() => message.respond(Buffer.from(answer))),
  });
  await connection.flush();
  expect((await run(['status', '--nats', url, '--timeout', '20000'])).stdout).toMatch(/^o1 .* observes/m);
});

test('asking again and again leaves nothing behind on the connection', async () => {
  const connection = await connectTo((await natsServer()).url);
  for (let times = 0; times < 3; times += 1) await gatherStatus(connection, 100);
  const { listeners } = connection as unknown as { readonly listeners: readonly unknown[] };
  await expect.poll(() => listeners).toEqual([]);
});

test('the row of a store that two processes share is no clash', () => {
  const one = { ...new FakeMember().status(), prefix: 'register', clash: null };
  expect(reportOf([one, { ...one, incarnation: 8 }])).toMatchObject({ clash: null, serving: 1 });
});
