import type { Msg } from 'nats';
import { expect, test } from 'vitest';
import { StreamAcknowledgements } from '../../../src/node/nats/stream-acknowledgements.ts';

/** Passes one answer of JetStream to a member whose stream is in the domain `hub`. */
function receive(ack: object) {
  const counts = { refusedByStream: 0 };
  const troubles: string[] = [];
  const acknowledgements = new StreamAcknowledgements({
    stream: 'register_decided',
    onUnexpected: () => undefined,
    hasStream: () => true,
    domainOf: () => 'hub',
    counts,
    onGarbage: () => undefined,
    onTrouble: (what) => troubles.push(what),
  });
  const data: Uint8Array = Buffer.from(JSON.stringify({ stream: 'register_decided', domain: 'hub', seq: 0, ...ack }));
  const sequence = acknowledgements.receive('a', { subject: '_register.@.stored.a', data } as Msg);
  return { sequence, refused: counts.refusedByStream, troubles, isHeld: acknowledgements.duplicates.has('a') };
}

test.each([
  [10_071, 'wrong last sequence: 7', true],
  [10_077, 'maximum messages per subject exceeded', true],
  // The original may yet be lost, so these do not show that the stream holds it.
  [10_158, 'duplicate message id is in process', false],
  [10_164, 'wrong last sequence', false],
])('the error %i, "%s", is a duplicate and no trouble', (err_code, description, isHeld) => {
  expect(receive({ error: { err_code, description } })).toEqual({
    sequence: undefined,
    refused: 0,
    troubles: [],
    isHeld,
  });
});

test('any other error is counted and reported', () => {
  const received = receive({ error: { err_code: 10_077, description: 'maximum bytes exceeded' } });
  expect(received).toMatchObject({ refused: 1, troubles: [expect.stringContaining('(maximum bytes exceeded)')] });
});

test('the sequence of a second stream, in another domain, is reported and not used', () => {
  expect(receive({ seq: 7 })).toMatchObject({ sequence: 7, troubles: [] });
  expect(receive({ seq: 7, domain: 'edge' })).toMatchObject({
    sequence: undefined,
    troubles: [expect.stringContaining('--jetstream-domain edge, or delete that stream')],
  });
});
