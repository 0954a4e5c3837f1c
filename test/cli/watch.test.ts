import { connect } from 'nats';
import { beforeEach, describe, expect, test } from 'vitest';
import { createDecisionPublisher } from '../../src/node/nats/decision-publisher.ts';
import { createDecisionsStream, jetStreamConfig, publishDecisions } from '../support/decisions-stream.ts';
import { natsServer } from '../support/host.ts';
import type { NatsServer } from '../support/nats-server.ts';
import { type ServiceWorld, startServiceWorld } from '../support/service-world.ts';
import { undo } from '../support/undo.ts';
import { type Running, run, start } from './support.ts';

function watch(args: readonly string[], url: string): Running {
  const running = start(['watch', ...args, '--nats', url]);
  undo.add(() => running.process.kill('SIGKILL'));
  return running;
}

describe('stele watch', () => {
  let world: ServiceWorld;
  beforeEach(async () => {
    world = await startServiceWorld();
    undo.add(() => world.close());
  });

  /** Decides a register and publishes the decision, once for each member that found it. */
  function decide(name: string, copies = 1): void {
    world.member.hold(name, 'alice', 'op-1');
    const decision = world.member.decisions.get(name);
    if (decision === undefined) return;
    const publish = createDecisionPublisher({ connection: world.client });
    for (let copy = 0; copy < copies; copy += 1) publish({ type: 'decided', name, decision });
  }

  test.each([['--count', '1'], []])(
    'of a name that is decided already prints it at once, and ends (%s %s)',
    async (...more) => {
      world.member.hold('leader.epoch-9', 'alice');
      const { code, stdout } = await run(['watch', 'leader.epoch-9', ...more, '--nats', world.server.url]);
      expect({ code, stdout }).toEqual({ code: 0, stdout: 'leader.epoch-9  alice  3/n1/7\n' });
    },
  );

  test('of a name waits for its decision, and prints it once', async () => {
    const running = watch(['leader.epoch-9'], world.server.url);
    await expect.poll(() => world.member.reads.length).toBeGreaterThan(0);
    decide('leader.epoch-9', 2);
    expect(await running.ended).toMatchObject({ code: 0, stdout: 'leader.epoch-9  alice  3/n1/7\n' });
  });

  test.each([
    ['leader.epoch-9', 'SIGINT', 130],
    ['leader.epoch-9', 'SIGTERM', 143],
    ['leader.> --count 1', 'SIGHUP', 129],
    ['leader.>', 'SIGINT', 0],
  ] as const)('of %s ends at %s with %i', async (line, signal, code) => {
    const running = watch(line.split(' '), world.server.url);
    await running.untilPrinted(/Ctrl-C ends it/);
    running.process.kill(signal);
    expect(await running.ended).toMatchObject({ code, stdout: '' });
  });

  test.each([
    ['leader.epoch-9', 3, /--timeout.*before the decision of leader\.epoch-9/],
    ['leader.> --count 2', 3, /--timeout.*before decision 1 of 2/],
    ['leader.>', 0, /watching/],
    ['leader.epoch-9 --count 2', 2, /has one decision/],
  ])('of %s with a --timeout ends with %i', async (line, code, why) => {
    const { ended } = watch([...line.split(' '), '--timeout', '50'], world.server.url);
    expect(await ended).toMatchObject({ code, stdout: '', stderr: expect.stringMatching(why) });
  });

  test('fails if its output is closed before the count is reached, and ignores the timeout of other commands', async () => {
    const running = start(['watch', 'a.>', '--count', '2', '--nats', world.server.url], { STELE_TIMEOUT: '1' });
    running.process.stdout?.destroy();
    await running.untilPrinted(/Ctrl-C ends it/);
    decide('a.1');
    expect(await running.ended).toMatchObject({ code: 3, stderr: expect.stringContaining('the end of its output') });
  });

  test('of a pattern says, also in JSON, where decisions may be missing, and goes on', async () => {
    const running = watch(['orders.>', '--json', '--count', '2'], world.server.url);
    await running.untilPrinted(/Ctrl-C ends it/);
    decide('orders.17');
    await running.untilPrinted(/orders\.17/);
    await world.server.kill();
    await natsServer('', world.server.port);
    await running.untilPrinted(/may be missing/);
    await expect.poll(() => world.client.flush().then(() => 'up', String)).toBe('up');
    decide('orders.18');
    const { code, stdout } = await running.ended;
    expect(code).toBe(0);
    const date = expect.stringMatching(/^\d{4}-\d\d-\d\dT[\d:.]+Z$/);
    expect(
      stdout
        .trim()
        .split('\n')
        .map((line) => JSON.parse(line) as unknown),
    ).toEqual([
      { register: 'orders.17', ballot: '3/n1/7', opId: 'op-1', winner: 'op-1', base64: 'YWxpY2U=' },
      { type: 'gap', from: date, to: date },
      { register: 'orders.18', ballot: '3/n1/7', opId: 'op-1', winner: 'op-1', base64: 'YWxpY2U=' },
    ]);
  });
});

describe('stele watch --from', () => {
  test('prints each decision that was made before, and those to come', async () => {
    const { config, remove } = await jetStreamConfig();
    undo.add(remove);
    const { url } = await natsServer(config);
    const connection = await connect({ servers: url });
    undo.add(() => connection.close());
    await createDecisionsStream(connection);
    await publishDecisions(connection, ['orders.1', 'users.ada', 'orders.2', 'orders.1']);
    const running = watch(['orders.>', '--from', 'start', '--count', '3'], url);
    await running.untilPrinted(/orders\.2/);
    await publishDecisions(connection, ['orders.3']);
    const lines = [1, 2, 3].map((order) => `orders.${order}  "alice"  2/n3/5\n`);
    expect(await running.ended).toMatchObject({ code: 0, stdout: lines.join('') });

    const { stdout } = await watch(['--from', '4', '--count', '1', '--json'], url).ended;
    expect(JSON.parse(stdout)).toMatchObject({ register: 'orders.3', value: 'alice', sequence: 4 });

    // No member runs here, so this is the value in the stream.
    expect(await watch(['orders.2', '--from', 'start'], url).ended).toMatchObject({ code: 0, stdout: lines[1] });
  });

  test('names the command that creates the stream where there is none: exit code 3', async () => {
    const { config, remove } = await jetStreamConfig();
    undo.add(remove);
    const { url } = await natsServer(config);
    const { code, stderr } = await watch(['--from', 'start'], url).ended;
    expect({ code, stderr }).toEqual({ code: 3, stderr: expect.stringMatching(/stele stream create/) });
  });

  test.each(['0', 'end'])('refuses %s: exit code 2', async (from) => {
    expect(await run(['watch', '--from', from])).toMatchObject({ code: 2 });
  });
});

describe('NATS turns stele watch away', () => {
  const users = (password: string, rules = '') =>
    `authorization: { users: [{ user: u, password: ${password}, permissions: { ${rules} } }] }`;
  const all = 'publish: ">", subscribe: ">"';
  let server: NatsServer;
  beforeEach(async () => {
    server = await natsServer(users('before', all));
  });

  test.each([
    ['orders.>', 'after a changed password', users('after', all), /Authorization Violation/i],
    ['orders.17', 'after a changed password', users('after', all), /Authorization Violation/i],
    ['orders.>', 'without its permission', users('before', 'publish: ">", subscribe: ["_INBOX.>"]'), /not permit/],
    ['orders.17', 'without its permission', users('before', 'publish: ">", subscribe: ["_INBOX.>"]'), /not permit/],
  ])('of %s %s: it says so, exit code 3', async (pattern, _when, config, why) => {
    const running = watch([pattern], `nats://u:before@127.0.0.1:${server.port}`);
    await running.untilPrinted(/Ctrl-C ends it/);
    await server.reload(config);
    const { code, stderr } = await running.ended;
    expect({ code, stderr }).toEqual({ code: 3, stderr: expect.stringMatching(why) });
    expect(stderr).not.toMatch(/unforeseen/);
  });
});
