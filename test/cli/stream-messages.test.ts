import { connect } from 'nats';
import { expect, test } from 'vitest';
import { contextOf, type StreamFlags } from '../../src/cli/stream/context.ts';
import { MessageReader } from '../../src/cli/stream/messages.ts';
import { createRegisters } from '../../src/client/index.ts';
import { createDecisionsStream, isInStream, jetStreamConfig, publishDecisions } from '../support/decisions-stream.ts';
import { LASTING } from '../support/embedding.ts';
import { startNatsServer } from '../support/nats-server.ts';
import { undo } from '../support/undo.ts';
import { openWire } from '../support/wire.ts';

const NAMES = Array.from({ length: 40 }, (_, at) => `large.${at}`);

/** A stream with 2.4 MB of decisions behind a wire, and a reader whose requests time out after half a second. */
async function world() {
  const { config, remove } = await jetStreamConfig();
  undo.add(remove);
  const server = await startNatsServer({ config });
  undo.add(() => server.stop());
  const wire = await openWire(server.port);
  const connection = await connect({ servers: wire.url, ...LASTING });
  undo.add(() => connection.close());
  await createDecisionsStream(connection);
  await publishDecisions(connection, NAMES, 'x'.repeat(60_000));
  await expect.poll(() => isInStream(connection, 'large.39')).toBe(true);
  const context = await contextOf({ prefix: 'register' } as StreamFlags, createRegisters(connection), connection);
  const manager = await connection.jetstreamManager({ timeout: 500, checkAPI: false });
  const readNames = async () => {
    const names: string[] = [];
    for await (const batch of new MessageReader({ ...context, manager }).upTo(NAMES.length))
      names.push(...batch.map(({ subject }) => context.subjects.nameIn(subject)));
    return names;
  };
  return { config, server, wire, readNames };
}

test('all messages are read over a link that cannot carry them within one timeout', async () => {
  const { wire, readNames } = await world();
  wire.set({ bytesPerSecond: 2_500_000 });
  expect(await readNames()).toEqual(NAMES);
});

test('all messages are read although their server restarts', async () => {
  const { config, server, wire, readNames } = await world();
  const restart = async () => {
    await server.stop();
    wire.reset();
    wire.heal();
    const again = await startNatsServer({ config, port: server.port });
    undo.add(() => again.stop());
  };
  wire.hold();
  const [read] = await Promise.allSettled([readNames(), restart()]);
  expect(read).toEqual({ status: 'fulfilled', value: NAMES });
});
