import { describe, expect, test } from 'vitest';
import { offer } from '../../../../bench/arrivals.ts';
import { createRegisters } from '../../../../src/index.ts';
import { sample } from '../../../support/long.ts';
import { withCaller } from '../latency/caller.ts';
import { sleep } from '../service/clients/sleep.ts';
import { inOutage, serve, WON } from './outage.ts';

/* All times are simulated. */

const OUTAGE_MS = 12_000;
const NAMINGS = [
  { names: 'one scope', nameOf: (at: number) => `a.${at}` },
  { names: 'no scope', nameOf: (at: number) => `a-${at}` },
  { names: 'a scope each', nameOf: (at: number) => `a-${at}.b` },
];

test.each(sample(NAMINGS, 1))('frozen members are sent little, and few writes end unknown: $names', ({ nameOf }) =>
  withCaller(1, async ({ members, nats }) => {
    const connection = await nats.connect();
    const registers = createRegisters(connection);
    const value = new Uint8Array(1_000);
    await registers.write('before', value);
    for (const member of members) member.freeze();
    const thawed = sleep(OUTAGE_MS).then(() => {
      for (const member of members) member.start();
      return { atMs: performance.now(), sentBytes: connection.stats().outBytes };
    });
    const failed: { name: string; code: string; status?: number; isRetryable: boolean }[] = [];
    await offer({ perSecond: 200, warmupMs: 0, durationMs: OUTAGE_MS }, (at) =>
      registers.write(nameOf(at), value).catch((error) => failed.push({ ...error, name: nameOf(at) })),
    );
    const { atMs, sentBytes } = await thawed;
    const recoveryMs = performance.now() - atMs;
    const refused = failed.filter(({ code }) => code === 'STELE_REFUSED');
    expect(failed.length - refused.length).toBeLessThanOrEqual(300);
    expect(sentBytes).toBeLessThan(1_000_000);
    // The writes of the last five seconds win.
    expect(failed.length).toBeLessThan(1_500);
    expect(recoveryMs).toBeLessThan(1_000);
    await sleep(5_000);
    expect(refused.filter(({ name }) => members.some((member) => member.hasAccepted(name)))).toEqual([]);
    expect(refused.filter(({ isRetryable }) => !isRetryable)).toEqual([]);
  }),
);

describe('no read of a loop over large values fails after an outage', () => {
  const CASES = (['freeze', 'kill'] as const).flatMap((strike) =>
    ['an empty register', 'nothing'].flatMap((seen) => NAMINGS.map((naming) => ({ strike, seen, ...naming }))),
  );

  test.each(sample(CASES, 1))('$strike, after it has seen $seen, with $names', ({ strike, seen, nameOf }) =>
    withCaller(1, async ({ members, nats }) => {
      const registers = createRegisters(await nats.connect());
      const decided = Array.from({ length: 50 }, (_, at) => nameOf(at));
      await registers.writeMany(decided.map((name) => ({ name, value: new Uint8Array(50_000) })));
      // 200 Mbit/s.
      nats.linkOf('c1').bytesPerMs = 25_000;
      let returnedMs = Number.POSITIVE_INFINITY;
      async function* names() {
        if (seen !== 'nothing') yield 'empty';
        await sleep(100);
        for (const member of members) member[strike]();
        void sleep(OUTAGE_MS).then(() => {
          for (const member of members) member.start();
          returnedMs = performance.now();
        });
        for (let at = 0; at < 4_000; at += 1) yield nameOf(at % decided.length);
      }
      const afterwards = { decided: 0, empty: 0, failed: 0 };
      for await (const { outcome } of registers.readMany(names())) {
        if (performance.now() > returnedMs) afterwards[outcome] += 1;
      }
      expect(afterwards.failed).toBe(0);
      expect(afterwards.decided).toBeGreaterThan(2_000);
    }),
  );
});

test.each(NAMINGS)('a burst in a silence is refused with 503 and stays in the client: $names', ({ nameOf }) =>
  inOutage('all members are frozen', async (connection) => {
    const registers = createRegisters(connection);
    registers.write('first', 1).catch(() => undefined);
    await sleep(1_500);
    const startedMs = performance.now();
    const writes = Array.from({ length: 2_000 }, (_, at) => registers.write(nameOf(at), 1).catch((error) => error));
    const refused = (await Promise.all(writes)).filter(({ status, isRetryable }) => status === 503 && isRetryable);
    expect(performance.now() - startedMs).toBeLessThan(5_100);
    expect(refused.length).toBeGreaterThanOrEqual(1_950);
    expect(refused[0].message).toMatch(/was not written: It was not sent/);
    expect(connection.stats().outMsgs).toBeLessThan(60);
  }),
);

test('calls that are held end at a signal, and when the connection is closed', () =>
  inOutage('all members are frozen', async (connection) => {
    const registers = createRegisters(connection, { timeoutMs: 60_000 });
    const write = (name: string, signal?: AbortSignal) => registers.write(name, 1, { signal }).catch((error) => error);
    void write('first');
    await sleep(1_500);
    const caller = new AbortController();
    const others = Array.from({ length: 100 }, (_, at) => write(`a-${at}`));
    const aborted = write('aborted', caller.signal);
    caller.abort('enough');
    expect(await aborted).toBe('enough');
    const closedMs = performance.now();
    await connection.close();
    expect((await Promise.all(others)).at(-1)).toMatchObject({ status: 503, isRetryable: false });
    expect(performance.now() - closedMs).toBeLessThan(500);
  }));

test.each([
  { what: 'one register', perSecond: 1, nameOf: () => 'well.stuck', waitMaxMs: 150 },
  { what: 'a busy scope', perSecond: 100, nameOf: (at: number) => `stuck.${at}`, waitMaxMs: 300 },
  { what: 'ten busy scopes', perSecond: 100, nameOf: (at: number) => `stuck-${at % 10}.${at}`, waitMaxMs: 300 },
])('rare calls to another scope wait little beside the silence of $what', ({ perSecond, nameOf, waitMaxMs }) =>
  inOutage('all members are frozen', async (connection) => {
    serve(connection, 1, 'register.write.other.*');
    const registers = createRegisters(connection);
    const stuck = offer({ perSecond, warmupMs: 0, durationMs: 10_000 }, (at) =>
      registers.write(nameOf(at), 1).catch(() => undefined),
    );
    for (let burst = 0; burst < 4; burst += 1) {
      await sleep(2_130);
      const startedMs = performance.now();
      for (let at = 0; at < 10; at += 1) await registers.write(`other.${at}`, 1);
      expect(performance.now() - startedMs).toBeLessThan(waitMaxMs);
    }
    await stuck;
  }),
);

test.each([
  { calls: 1, timeoutMs: 100 },
  { calls: 20, timeoutMs: 200 },
  { calls: 200, timeoutMs: 450 },
])('$calls calls with $timeoutMs ms win beside the silence of a busy scope', ({ calls, timeoutMs }) =>
  inOutage('all members are frozen', async (connection) => {
    serve(connection, 1, 'register.write.other.*');
    const registers = createRegisters(connection);
    const stuck = offer({ perSecond: 20, warmupMs: 0, durationMs: 10_000 }, (at) =>
      registers.write(`stuck.${at}`, 1).catch(() => undefined),
    );
    for (let burst = 0; burst < 4; burst += 1) {
      await sleep(2_230);
      const writes = Array.from({ length: calls }, (_, at) => registers.write(`other.${at}`, 1, { timeoutMs }));
      expect((await Promise.allSettled(writes)).filter(({ status }) => status === 'rejected')).toEqual([]);
    }
    await stuck;
  }),
);

test.each([
  { scopes: 3, timeoutMs: 100 },
  { scopes: 10, timeoutMs: 500 },
  { scopes: 30, timeoutMs: 5_000 },
  // No call travels in a batch, so only the first tokens tell the groups apart.
  { scopes: 1, timeoutMs: 5_000, perSecond: 100, options: { scopeOf: () => undefined } },
])('rare writes win soon beside $scopes silent scopes whose calls have $timeoutMs ms', (load) =>
  inOutage('all members are frozen', async (connection) => {
    const { scopes, timeoutMs, perSecond = 25, options = {} } = load;
    serve(connection, 1, 'register.write.other.*');
    const registers = createRegisters(connection, options);
    const stuck = offer({ perSecond, warmupMs: 0, durationMs: 20_000 }, (at) =>
      registers.write(`stuck-${at % scopes}.${at}`, 1, { timeoutMs }).catch(() => undefined),
    );
    for (let at = 0; at < 4; at += 1) {
      await sleep(3_130);
      const startedMs = performance.now();
      await registers.write(`other.${at}`, 1);
      expect(performance.now() - startedMs).toBeLessThan(400);
    }
    await stuck;
  }),
);

test('hasty calls to frozen members leave no faster than others', () =>
  inOutage('all members are frozen', async (connection) => {
    const registers = createRegisters(connection);
    registers.write('first', 1).catch(() => undefined);
    await sleep(1_500);
    const before = connection.stats().outMsgs;
    await offer({ perSecond: 200, warmupMs: 0, durationMs: 5_000 }, (at) =>
      registers.write(`a-${at}.b`, 1, { timeoutMs: 300 }).catch(() => undefined),
    );
    expect(connection.stats().outMsgs - before).toBeLessThan(60);
  }));

test('patient calls in doubt send frozen members two copies a second between them', () =>
  inOutage('all members are frozen', async (connection) => {
    const registers = createRegisters(connection, { timeoutMs: 60_000 });
    for (let at = 0; at < 50; at += 1) registers.write(`a-${at}`, 1).catch(() => undefined);
    await sleep(6_000);
    const before = connection.stats().outMsgs;
    await sleep(5_000);
    expect(connection.stats().outMsgs - before).toBeOneOf([9, 10]);
  }));

test.each([5_000, 30_000])('a lost write is repeated beside stalled calls that wait for %i ms', (timeoutMs) =>
  inOutage('all members are frozen', async (connection) => {
    const registers = createRegisters(connection, { timeoutMs });
    const stalled = offer({ perSecond: 20, warmupMs: 0, durationMs: 40_000 }, (at) =>
      registers.write(`stuck.${at}`, 1).catch(() => undefined),
    );
    for (let at = 0; at < 5; at += 1) {
      await sleep(6_000);
      const write = registers.write(`well.${at}`, 1, { timeoutMs: 5_000 });
      await sleep(500);
      serve(connection, 1, `register.write.well.${at}`);
      expect((await write).outcome).toBe('won');
    }
    await stalled;
  }),
);

test.each([
  { beside: 'a burst', perSecond: 50, durationMs: 1_000, outageMs: 3_000 },
  { beside: 'a burst', perSecond: 50, durationMs: 1_000, outageMs: 8_000 },
  { beside: 'a stream', perSecond: 20, durationMs: 30_000, outageMs: 3_000 },
  { beside: 'a stream', perSecond: 20, durationMs: 30_000, outageMs: 8_000 },
])('a write in doubt wins once its group is back after $outageMs ms, beside $beside for a stalled one', (load) =>
  inOutage('all members are frozen', async (connection) => {
    const { perSecond, durationMs, outageMs } = load;
    const registers = createRegisters(connection, { timeoutMs: 30_000 });
    const write = registers.write('well.1', 1);
    const stalled = offer({ perSecond, warmupMs: 0, durationMs }, (at) =>
      registers.write(`stuck.${at}`, 1).catch(() => undefined),
    );
    await sleep(outageMs);
    serve(connection, 1, 'register.write.well.1');
    const backMs = performance.now();
    expect((await write).outcome).toBe('won');
    expect(performance.now() - backMs).toBeLessThan(2_000);
    await stalled;
  }),
);

test.each([3_000, 6_000, 9_000])(
  'writes in doubt win once their group is back after %i ms, beside many stalled scopes',
  (outageMs) =>
    inOutage('all members are frozen', async (connection) => {
      const registers = createRegisters(connection, { timeoutMs: 60_000, scopeOf: () => undefined });
      const writes: Promise<unknown>[] = [];
      for (let at = 0; at < 40; at += 1) {
        writes.push(registers.write(`well.${at}`, 1));
        registers.write(`stuck-${at}.a`, 1).catch(() => undefined);
        await sleep(20);
      }
      await sleep(outageMs);
      serve(connection, 1, 'register.write.well.*');
      const backMs = performance.now();
      await Promise.all(writes);
      expect(performance.now() - backMs).toBeLessThan(5_000);
    }),
);

test('patient calls to a stalled group keep a bounded number of requests open, while another group answers', () =>
  inOutage('all members are frozen', async (connection) => {
    serve(connection, 1, 'register.write.well');
    const registers = createRegisters(connection, { timeoutMs: 60_000 });
    for (let at = 0; at < 200; at += 1) registers.write(`a-${at}`, 1).catch(() => undefined);
    await offer({ perSecond: 50, warmupMs: 0, durationMs: 10_000 }, () => registers.write('well', 1));
    // Each call has its first request and its latest.
    expect(Object(connection).protocol.muxSubscriptions.size()).toBeLessThanOrEqual(2 * 200 + 500);
  }));

test('a burst that meets the silence of a slow link waits little', () =>
  inOutage('no member is up', async (connection) => {
    serve(connection, 1_500);
    const registers = createRegisters(connection);
    const first = registers.write('first', 1);
    await sleep(1_100);
    const startedMs = performance.now();
    await Promise.all([first, ...Array.from({ length: 500 }, (_, at) => registers.write(`a-${at}`, 1))]);
    expect(performance.now() - startedMs).toBeLessThan(3_000);
  }));

test.each([
  { answerMs: 5, timeoutMs: 5_000, tryMs: 800 },
  { answerMs: 900, timeoutMs: 5_000, tryMs: 1_000 },
  { answerMs: 5, timeoutMs: 2_000, tryMs: 1_000 },
])(
  'after an answer in $answerMs ms, a lost request with $timeoutMs ms in all is repeated after $tryMs ms',
  ({ answerMs, timeoutMs, tryMs }) =>
    inOutage('all members are frozen', async (connection) => {
      const sentMs: number[] = [];
      connection.subscribe('register.write.*', {
        callback: (_, one) => {
          if (sentMs.push(performance.now()) !== 2) setTimeout(() => one.respond('', WON), answerMs);
        },
      });
      const registers = createRegisters(connection, { timeoutMs });
      for (const name of ['answered', 'lost']) await registers.write(name, 1);
      const [, lostMs = 0, repeatedMs = 0] = sentMs;
      expect(sentMs).toHaveLength(3);
      expect(repeatedMs - lostMs).toBeGreaterThan(tryMs);
      expect(repeatedMs - lostMs).toBeLessThan(tryMs + 60);
    }),
);

test.each(sample(NAMINGS, 1))(
  'without a majority, a decided register is read among many reads that fail: $names',
  ({ nameOf }) =>
    withCaller(1, async ({ members, nats }) => {
      const registers = createRegisters(await nats.connect());
      await registers.write(nameOf(-1), 'known');
      // A write that loses puts the decision into the cache of the home.
      await registers.write(nameOf(-1), 'other');
      for (const member of members.slice(1)) member.kill();
      const failing = offer({ perSecond: 50, warmupMs: 0, durationMs: 10_000 }, (at) =>
        registers.read(nameOf(at)).catch(() => undefined),
      );
      for (let read = 0; read < 3; read += 1) {
        await sleep(2_130);
        expect(await registers.read(nameOf(-1))).toBe('known');
      }
      await failing;
    }),
);

test.each(sample(NAMINGS.toReversed(), 1))(
  'rare writes win beside many to a group that is gone: $names',
  ({ nameOf }) =>
    inOutage('no member is up', async (connection) => {
      serve(connection, 1, 'register.write.well');
      const registers = createRegisters(connection, { timeoutMs: 1_000 });
      const failing = offer({ perSecond: 40, warmupMs: 0, durationMs: 3_000 }, (at) =>
        registers.write(nameOf(at), 1).catch(() => undefined),
      );
      await sleep(1_530);
      expect((await registers.write('well', 1)).outcome).toBe('won');
      await failing;
    }),
);

test('a hasty burst of writes wins once members are up again', () =>
  withCaller(1, async (world) => {
    const registers = createRegisters(await world.nats.connect(), { timeoutMs: 300 });
    world.nats.linkOf('c1').delayMs = 40;
    for (const member of world.members) member.kill();
    await offer({ perSecond: 20, warmupMs: 0, durationMs: 3_000 }, (at) =>
      registers.write(`during.${at}`, 1).catch(() => undefined),
    );
    await world.heal();
    const burst = await Promise.all(Array.from({ length: 50 }, (_, at) => registers.write(`after.${at}`, 1)));
    expect(new Set(burst.map(({ outcome }) => outcome))).toEqual(new Set(['won']));
  }));
