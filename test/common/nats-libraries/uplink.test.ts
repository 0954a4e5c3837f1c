import type { NatsConnection } from 'nats';
import { describe, expect, test } from 'vitest';
import { Keepalive } from '../../../src/common/nats-libraries/keepalive.ts';
import { onVirtualTime } from '../../faults/simulation/latency/calm-cluster.ts';
import { sleep, until } from '../../faults/simulation/service/clients/sleep.ts';
import { SimulatedNats } from '../../faults/simulation/service/nats/simulated-nats.ts';

/* All times are simulated. The simulated socket takes all data at once, as a large send buffer does. */

interface Line {
  readonly connection: NatsConnection;
  readonly keepalive: Keepalive;
  /** A reconnect adds one. */
  readonly sockets: readonly unknown[];
  /** Publishes messages of 10 KB, which nobody receives. */
  readonly publish: (messages: number) => void;
  /** Lets the server fall silent, and resolves with the time until the keepalive has noticed. */
  readonly vanish: () => Promise<number>;
}

function onLine<Result>(bytesPerMs: number, scene: (line: Line) => Promise<Result>): Promise<Result> {
  return onVirtualTime(async ({ name, timeline, dice }) => {
    const nats = new SimulatedNats({ timeline, dice, payloadBytesMax: 1_048_576, delayMaxMs: 1, count: () => 0 });
    nats.linkOf(name).bytesPerMs = bytesPerMs;
    const connection = await nats.connect();
    const keepalive = Keepalive.of(connection);
    const publish = (messages: number) => {
      for (let sent = 0; sent < messages; sent += 1) connection.publish('a', new Uint8Array(10_000));
    };
    const vanish = async () => {
      const sinceMs = performance.now();
      nats.sockets[0]?.stall(60_000);
      await new Promise((onSilent) => keepalive.watch({ onSilent }));
      return performance.now() - sinceMs;
    };
    return await scene({ connection, keepalive, sockets: nats.sockets, publish, vanish });
  });
}

describe('a slow connection is kept', () => {
  const SCENES: Record<string, (line: Line) => Promise<void>> = {
    'a burst beside an idle watch': async ({ keepalive, publish }) => {
      keepalive.watch();
      await sleep(10_000);
      publish(200);
    },
    'a burst just before the first wait': async ({ keepalive, publish }) => {
      publish(200);
      keepalive.watch();
    },
    'a burst between two waits': async ({ keepalive, publish }) => {
      keepalive.watch()();
      await sleep(3_000);
      publish(200);
      keepalive.watch();
    },
    'more than the link carries, for a while': async ({ keepalive, publish }) => {
      keepalive.watch();
      for (let times = 0; times < 40; times += 1) await sleep(100).then(() => publish(10));
    },
  };
  const CASES = Object.entries(SCENES).flatMap(([what, scene]) => [1, 2].map((mbits) => ({ what, scene, mbits })));

  test.each(CASES)('at $mbits Mbit/s, if it gets $what', ({ scene, mbits }) =>
    onLine(125 * mbits, async (line) => {
      await scene(line);
      expect(await until(() => line.keepalive.isSilent, 40_000)).toBe(false);
      expect(line.sockets).toHaveLength(1);
    }),
  );
});

describe('a vanished server is noticed', () => {
  const QUICK = 100_000;

  test.each([0, 10, 100, 500])('within about six seconds while %i messages a second keep leaving', (perSecond) =>
    onLine(QUICK, async ({ keepalive, publish, vanish }) => {
      keepalive.watch();
      setInterval(() => publish(perSecond / 10), 100);
      await sleep(3_500);
      expect(await vanish()).toBeLessThan(6_100);
    }),
  );

  test('as soon if much was sent long before, while nobody waited', () =>
    onLine(QUICK, async ({ keepalive, publish, vanish }) => {
      keepalive.watch()();
      await sleep(2_000);
      publish(200);
      await sleep(20_000);
      expect(await vanish()).toBeLessThan(6_100);
    }));

  test('after the time of a full send buffer, however large a burst is', () =>
    onLine(QUICK, async ({ publish, vanish }) => {
      const noticed = vanish();
      publish(2_000);
      expect(await noticed).toBeLessThan(37_000);
    }));
});
