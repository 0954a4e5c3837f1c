import { expect, test } from 'vitest';
import { offer, quantile } from '../../../../bench/arrivals.ts';
import { type Attempt, CancelToken, inDoubt, refusedWith } from '../../../../src/client/requests/attempt.ts';
import { Outbox } from '../../../../src/client/requests/outbox.ts';
import type { Requester } from '../../../../src/client/requests/requester.ts';
import { settle } from '../../../../src/client/requests/settle.ts';
import { UnavailableError } from '../../../../src/common/contract/errors.ts';
import { decodeEntries } from '../../../../src/common/contract/frame.ts';
import { sleep } from '../service/clients/sleep.ts';
import { onVirtualTime } from './calm-cluster.ts';

const NOTHING = new Uint8Array();
const WON = { outcome: 'won', ballot: '', winner: '' } as const;

/** An outbox whose messages are answered after a set time. */
class Link {
  tookMs: number;
  refuses = false;
  #inFlight = 0;
  #inFlightMax = 0;
  readonly #outbox: Outbox;

  constructor(tookMs: number) {
    this.tookMs = tookMs;
    const attemptBatch = (_: string, frame: Uint8Array) =>
      this.#carry(decodeEntries(frame).map(() => ({ ...WON, code: 0, body: NOTHING })));
    this.#outbox = new Outbox({
      requester: { payloadBytesMax: 1_048_576, attemptBatch } as unknown as Requester,
      sendAlone: () => this.#carry({ type: 'answered', ...WON, bytes: NOTHING, tooLarge: undefined } as const),
      tryTimeoutMs: 1_000,
      mayRepeatSooner: false,
      hasEffects: true,
      subjectOf: (scope) => scope,
      scopeOf: () => 'orders',
    });
  }

  write(value = NOTHING, begunMs = performance.now()): Promise<Attempt> {
    return this.#outbox.attempt(
      { name: 'orders.1', opId: 'op', value },
      { tryMs: 1_000, begunMs, cancelToken: new CancelToken(begunMs + 10_000) },
      undefined,
    );
  }

  /** Returns the most messages that were in flight at once during some work. */
  async peakDuring(work: () => Promise<unknown>): Promise<number> {
    this.#inFlightMax = 0;
    await work();
    return this.#inFlightMax;
  }

  /** Offers writes, and returns their latencies. */
  load(perSecond: number, durationMs = 2_000): Promise<number[]> {
    return offer({ perSecond, warmupMs: 0, durationMs }, () => this.write());
  }

  async #carry<Reply>(reply: Reply): Promise<Reply | Attempt> {
    this.#inFlight += 1;
    this.#inFlightMax = Math.max(this.#inFlightMax, this.#inFlight);
    await sleep(this.tookMs);
    this.#inFlight -= 1;
    return this.refuses ? refusedWith(429, 'Too many.') : reply;
  }
}

/** Runs a test with an outbox that has learned this round trip. */
function over(tookMs: number, run: (link: Link) => Promise<void>): () => Promise<void> {
  return () =>
    onVirtualTime(async () => {
      const link = new Link(tookMs);
      await link.load(100);
      await run(link);
    });
}

test(
  'near members get two messages at a time, also once they are busy',
  over(2, async (link) => {
    expect(await link.peakDuring(() => link.load(1_000))).toBe(2);
    link.tookMs = 60;
    expect(await link.peakDuring(() => link.load(200, 20_000))).toBe(2);
  }),
);

test('members that the client keeps busy from its first call on get two messages at a time', () =>
  onVirtualTime(async () => {
    const link = new Link(30);
    expect(await link.peakDuring(() => link.load(5_000))).toBe(2);
  }));

test(
  'far members get a message every few milliseconds, and not one for each call',
  over(60, async (link) => {
    expect(quantile(await link.load(1_000), 0.99)).toBeLessThan(67);
    expect(await link.peakDuring(() => link.load(1_000))).toBeLessThanOrEqual(16);
  }),
);

test.each([
  ['many calls', 5_000, 0],
  ['large values', 50, 65_536],
])('a burst of %s to far members leaves two messages at a time', (_, length, bytes) =>
  over(60, async (link) => {
    const burst = () => Promise.all(Array.from({ length }, () => link.write(new Uint8Array(bytes))));
    expect(await link.peakDuring(burst)).toBe(2);
  })(),
);

test.each([
  ['are slow', { tookMs: 90 }],
  ['refuse', { refuses: true }],
])('far members get two messages at a time while they %s, and more afterwards', (_, trouble) =>
  over(40, async (link) => {
    await Object.assign(link, trouble).load(200);
    expect(await link.peakDuring(() => link.load(200))).toBe(2);
    await Object.assign(link, { tookMs: 40, refuses: false }).load(200, 500);
    expect(quantile(await link.load(200), 0.99)).toBeLessThan(47);
  })(),
);

test(
  'a route that has become longer is followed after a minute',
  over(2, async (link) => {
    link.tookMs = 60;
    await link.load(20, 62_000);
    expect(quantile(await link.load(200), 0.99)).toBeLessThan(67);
  }),
);

test('a refused call keeps its place ahead of younger calls', () =>
  onVirtualTime(async () => {
    const link = new Link(50);
    const begunMs = performance.now();
    await sleep(1);
    // Each of these fills a message.
    const value = new Uint8Array(400_000);
    const younger = Promise.all(Array.from({ length: 20 }, () => link.write(value)));
    await sleep(1);
    await link.write(value, begunMs);
    expect(performance.now() - begunMs).toBeLessThan(150);
    await younger;
  }));

test('a retry does not wait for younger calls, if the members need longer than an attempt', () =>
  onVirtualTime(async () => {
    const decidedMs = new Map<string, number>();
    /** Decides each write 1.5 s after its first attempt, and answers a message with its last write. */
    const carry = async <Reply>(entries: readonly { name: string }[], timeoutMs: number, reply: Reply) => {
      for (const { name } of entries) if (!decidedMs.has(name)) decidedMs.set(name, performance.now() + 1_500);
      const waitMs = Math.max(1, ...entries.map(({ name }) => (decidedMs.get(name) ?? 0) - performance.now()));
      await sleep(Math.min(waitMs, timeoutMs));
      return waitMs < timeoutMs ? reply : inDoubt('No answer.', true);
    };
    const attemptBatch: Requester['attemptBatch'] = (_, frame, { timeoutMs }) => {
      const entries = decodeEntries(frame);
      return carry(
        entries,
        timeoutMs,
        entries.map(() => ({ ...WON, code: 0, body: NOTHING })),
      );
    };
    const answer = { type: 'answered', ...WON, bytes: NOTHING, tooLarge: undefined } as const;
    const outbox = new Outbox({
      requester: { payloadBytesMax: 1_048_576, attemptBatch } as Requester,
      sendAlone: (entry, { timeoutMs }) => carry([entry], timeoutMs, answer),
      tryTimeoutMs: 1_000,
      mayRepeatSooner: false,
      hasEffects: true,
      subjectOf: (scope) => scope,
      scopeOf: () => 'orders',
    });
    const timesMs = await offer({ perSecond: 20, warmupMs: 0, durationMs: 10_000 }, (at) => {
      const entry = { name: `orders.${at}`, opId: 'op', value: NOTHING };
      const options = { timeoutMs: 60_000, tryTimeoutMs: 1_000, hasEffects: true, notStarted: '' };
      return settle((time) => outbox.attempt(entry, time, undefined), {
        ...options,
        inDoubt: (reason) => new UnavailableError(reason),
      });
    });
    expect(Math.max(...timesMs)).toBeLessThan(2_500);
  }));
