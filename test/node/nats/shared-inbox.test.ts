import { connect } from 'nats';
import { expect, test, vi } from 'vitest';
import { SharedInbox } from '../../../src/node/nats/shared-inbox.ts';
import { startNatsServer } from '../../support/nats-server.ts';
import { undo } from '../../support/undo.ts';

test('requests at once get their own answers through one subscription, which ends with the last', async () => {
  const server = await startNatsServer();
  undo.add(() => server.stop());
  const nats = await connect({ servers: server.url });
  undo.add(() => nats.close());
  nats.subscribe('echo', { callback: (_, message) => void message.respond(message.data) });
  nats.subscribe('silent');
  const subscribe = vi.spyOn(nats, 'subscribe');
  const inbox = new SharedInbox(
    nats,
    (token) => `answers.${token}`,
    () => undefined,
  );
  const [one, other, nobody, silence] = await Promise.all([
    inbox.request('echo', 'one', 60_000),
    inbox.request('echo', 'other', 60_000),
    inbox.request('nobody', '', 60_000),
    inbox.request('silent', '', 10),
  ]);
  expect([one?.string(), other?.string(), nobody?.headers?.code, silence]).toEqual(['one', 'other', 503, undefined]);
  expect(subscribe.mock.results.map(({ value }) => value.isClosed())).toEqual([true]);
});
