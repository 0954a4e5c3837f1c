import { afterEach, expect, test, vi } from 'vitest';
import { KeptService } from '../../../src/node/nats/service/kept-service.ts';
import { Embedding, LASTING, troublesIn } from '../../support/embedding.ts';
import { ManualClock } from '../../support/member/manual-clock.ts';
import { rawRead, settleWrite } from '../../support/raw.ts';

let embedding: Embedding | undefined;

afterEach(() => embedding?.end());

const ALL = 'subscribe: ">", publish: ">"';
const WITHOUT_WRITES = 'subscribe: { allow: ">", deny: "register.write.>" }, publish: ">"';

function configOf(permissions: string): string {
  return `authorization { users = [ { user: admin, password: admin }, { user: member, password: member, permissions: { ${permissions} } } ] }`;
}

/** Starts a whole member, whose service alone has a clock that the test moves. */
async function begin(permissions: string) {
  embedding = await Embedding.begin({ config: configOf(permissions) });
  const client = await embedding.connect({ ...LASTING, user: 'admin', pass: 'admin' });
  const nats = await embedding.connect({ ...LASTING, user: 'member', pass: 'member' });
  const clock = new ManualClock();
  const { start } = KeptService;
  const spy = vi.spyOn(KeptService, 'start').mockImplementation((options) => start({ ...options, clock }));
  const started = await embedding.node(nats).finally(() => spy.mockRestore());
  return { client, nats, clock, server: embedding.server, ...started };
}

test('a service that has lasted is started again when NATS permits its subscriptions again, and serves as before', async () => {
  const { client, node, server, events, clock } = await begin(ALL);
  expect(await settleWrite(client, 'before', 'v', 'op-1')).toMatchObject({ outcome: 'won' });
  // What is ended sooner was never permitted.
  clock.step(5_500);
  await server.reload(configOf(WITHOUT_WRITES));
  await expect.poll(() => troublesIn(events).join(' ')).toMatch(/register\.write/);
  await expect.poll(() => clock.timers).toBe(1);
  await server.reload(configOf(ALL));
  await clock.pass(2_000);
  expect(await settleWrite(client, 'after', 'v', 'op-2')).toMatchObject({ outcome: 'won' });
  expect(await rawRead(client, 'before')).toMatchObject({ outcome: 'decided', value: 'v' });
  expect(node.status().state).toBe('serving');
});

test('a service that is denied as it begins ends its member, which says what it must be able to do', async () => {
  const { node } = await begin(WITHOUT_WRITES);
  await expect(node.done).rejects.toMatchObject({
    code: 'STELE_SERVICE_STOPPED',
    message: expect.stringMatching(/nothing that was decided is lost.*A member must be able to/),
  });
});

test('a member that leaves while its service waits to be started again leaves all the same, and nothing is started', async () => {
  const { client, node, nats, server, events, clock } = await begin(ALL);
  expect(await settleWrite(client, 'before', 'v', 'op-1')).toMatchObject({ outcome: 'won' });
  clock.step(5_500);
  await server.reload(configOf(WITHOUT_WRITES));
  await expect.poll(() => troublesIn(events).join(' ')).toMatch(/register\.write/);
  await expect.poll(() => clock.timers).toBe(1);
  await node.drain();
  await server.reload(configOf(ALL));
  expect(clock.timers).toBe(0);
  await clock.pass(2_500);
  await nats.flush();
  await expect(client.request('register.read.before', '', { timeout: 2_000 })).rejects.toMatchObject({ code: '503' });
  expect(nats.isClosed()).toBe(false);
});
