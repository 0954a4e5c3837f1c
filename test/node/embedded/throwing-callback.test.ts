import { connect as connectCore } from '@nats-io/transport-node';
import { connect, type NatsConnection } from 'nats';
import { expect, onTestFinished, test, vi } from 'vitest';
import { createRegisters } from '../../../src/index.ts';
import { Embedding, LASTING, troublesIn } from '../../support/embedding.ts';
import { PATIENT } from '../../support/patient.ts';
import { undo } from '../../support/undo.ts';

test.each([
  ['nats 2', connect],
  ['nats-core 3', connectCore as unknown as typeof connect],
])('a member serves again after a callback of its host has thrown, on %s', async (_, connectWith) => {
  // The NATS library prints the error.
  const printed = (['log', 'error'] as const).map((level) => vi.spyOn(console, level).mockReturnValue());
  onTestFinished(() => void vi.restoreAllMocks());
  const embedding = await Embedding.begin();
  undo.add(() => embedding.end());
  const shared: NatsConnection = await connectWith({ servers: embedding.server.url, ...LASTING });
  undo.add(() => shared.close());
  const { node, events } = await embedding.node(shared, { settings: { joinListenMs: 1 } });
  undo.add(() => node.drain());
  const seen: unknown[] = [];
  shared.subscribe('register.decided.>', { callback: (_, decision) => void seen.push(decision.json()) });
  const registers = createRegisters(await embedding.connect(), PATIENT);
  // nats-core 3.5 catches the error and goes on reading, so there is nothing to report.
  const isCaught = 'guardedCallback' in Reflect.get(shared, 'protocol');
  const complaint = isCaught ? 'UnhandledCallbackError' : 'reader closed';
  const troubles = isCaught ? [] : [expect.stringMatching(/stopped reading.*callback .* throws/)];

  await registers.write('no-json', Buffer.from('alice'));
  await expect.poll(() => printed.flatMap(({ mock }) => mock.calls).join()).toContain(complaint);

  await expect.poll(() => troublesIn(events)).toEqual(troubles);
  expect((await registers.write('json', 'bob')).outcome).toBe('won');
  await expect.poll(() => seen).toEqual(['bob']);
  expect(troublesIn(events)).toEqual(troubles);
});
