import { cp, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { connect, type NatsConnection } from 'nats';
import { beforeEach, describe, expect, test, vi } from 'vitest';
import type { Stored } from '../../src/client/decisions/jetstream.ts';
import { SequenceReuse } from '../../src/client/decisions/sequence-reuse.ts';
import { createRegisters, type DecisionsOptions } from '../../src/index.ts';
import {
  askJetStream,
  createDecisionsStream,
  isInStream,
  jetStreamConfig,
  publishDecisions,
} from '../support/decisions-stream.ts';
import { type NatsServer, startNatsServer } from '../support/nats-server.ts';
import { undo } from '../support/undo.ts';

const PATIENT = { timeout: 60_000 };
/** The place of a small acknowledged sequence in the file of a consumer. */
const ACK_FLOOR_OFFSET = 3;

describe.each<DecisionsOptions>([{}, { durable: 'billing' }, { durable: 'billing', from: 'now' }, { from: 'now' }])(
  'a reader with %j',
  (options) => {
    let nats: NatsConnection;
    let server: NatsServer;
    let config: string;
    let directory: string;
    let received: string[];
    let pulls: number;

    const decide = (...names: string[]) => publishDecisions(nats, names);
    const retire = (seq: number) => askJetStream(nats, 'STREAM.MSG.DELETE.register_decided', { seq });
    const messages = () => join(directory, 'jetstream/$G/streams/register_decided/msgs');

    /** Restarts the server, and waits until the reader has checked its consumer and pulls again. */
    async function restart(whileDown: () => Promise<void> = async () => undefined): Promise<void> {
      await server.stop();
      await whileDown();
      server = await startNatsServer({ port: server.port, config });
      await expect.poll(() => nats.flush().then(() => 'up', String), PATIENT).toBe('up');
      const before = pulls;
      await expect.poll(() => pulls, PATIENT).toBeGreaterThan(before);
    }

    /**
     * Waits until the server has saved the consumer at a sequence, and returns a function that puts this file back.
     * nats-server 2.9.10 may leave it empty when it stops, and then delivers everything again by itself.
     */
    function savedPosition(sequence: number): Promise<() => Promise<void>> {
      const file = join(messages(), '../obs/billing/o.dat');
      return vi.waitFor(async () => {
        const state = await readFile(file);
        expect(state[ACK_FLOOR_OFFSET]).toBe(sequence);
        return () => writeFile(file, state);
      }, PATIENT);
    }

    beforeEach(async () => {
      const jetStream = await jetStreamConfig();
      undo.add(jetStream.remove);
      ({ config, directory } = jetStream);
      server = await startNatsServer({ config });
      undo.add(() => server.stop());
      nats = await connect({ servers: server.url, maxReconnectAttempts: -1, reconnectTimeWait: 50 });
      undo.add(() => nats.close());
      await createDecisionsStream(nats);
      await decide('history');
      await expect.poll(() => isInStream(nats, 'history'), PATIENT).toBe(true);
      [received, pulls] = [[], 0];
      const requestMany: NatsConnection['requestMany'] = (...args) => {
        pulls += 1;
        return nats.requestMany(...args);
      };
      const decisions = createRegisters(
        Object.assign(Object.create(nats) as NatsConnection, { requestMany }),
      ).decisions(options);
      const reading = (async () => {
        for await (const { name } of decisions) received.push(name);
      })();
      undo.add(() => reading);
      undo.add(() => decisions.stop());
      await expect.poll(() => pulls, PATIENT).toBeGreaterThan(0);
      await decide('a', 'b');
      await expect.poll(() => received.at(-1), PATIENT).toBe('b');
      expect(received.splice(0)).toEqual(options.from === 'now' ? ['a', 'b'] : ['history', 'a', 'b']);
      // The next pull follows the last acknowledgement.
      await nats.flush();
    });

    test('keeps its position when its last decision is retired', async () => {
      const restorePosition = options.durable === undefined ? undefined : await savedPosition(3);
      await retire(3);
      await restart(restorePosition);
      await decide('c');
      await expect.poll(() => received, PATIENT).toContain('c');
      expect(received).toEqual(['c']);
    });

    if (options.from === 'now') return;

    test('still notices a lost end whose last sequence stays free for a while', async () => {
      const old = join(directory, 'old');
      await restart(() => cp(messages(), old, { recursive: true }));
      await decide('c', 'd', 'e');
      await expect.poll(() => received.at(-1), PATIENT).toBe('e');
      await restart(async () => {
        await rm(messages(), { recursive: true });
        await cp(old, messages(), { recursive: true });
      });
      await decide('takes-the-sequence-of-c');
      await expect.poll(() => received, PATIENT).toContain('takes-the-sequence-of-c');
    });
  },
);

test('a loss is proven exactly if a message that is still there has reused a sequence', async () => {
  const flags = fc.array(fc.boolean(), { maxLength: 40 });
  const property = fc.property(flags, fc.nat(40), flags, async (old, lost, later) => {
    const received = { sequence: old.length + 1, storedMs: old.length + 1 };
    const kept = [...old, old[0] ?? false].slice(0, Math.max(0, received.sequence - (lost % 2) * lost));
    const stream = kept.flatMap((isLive, at): Stored[] => (isLive ? [{ sequence: at + 1, storedMs: at + 1 }] : []));
    const one = new SequenceReuse({ nextFrom: async (from) => stream.find(({ sequence }) => sequence >= from) });
    one.note(received);
    expect(await one.provesLoss()).toBe(false);
    for (const [at, isLive] of later.entries()) {
      const message = { sequence: kept.length + 1 + at, storedMs: 1_000 + at };
      if (isLive) stream.push(message);
      const isSkipped = isLive && message.sequence <= received.sequence;
      expect(await one.provesDoubtedLoss()).toBe(isSkipped);
      if (isSkipped) return;
    }
  });
  await fc.assert(property, { seed: 1, numRuns: 500 });
});
