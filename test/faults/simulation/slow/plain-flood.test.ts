import { afterEach, expect, test, vi } from 'vitest';
import { offer, quantile } from '../../../../bench/arrivals.ts';
import { RateWindow } from '../../../../src/node/roles/overload/rate-window.ts';
import { longTest, sample } from '../../../support/long.ts';
import { withCaller } from '../latency/caller.ts';
import { sleep } from '../service/clients/sleep.ts';
import type { ServiceWorld } from '../service/service-world.ts';

/*
 * Floods of plain writes, on simulated time. Simulated processors are infinitely fast, so small batches and a commit of
 * 20 ms limit the members. They write about 670 values of this size in a second.
 */

afterEach(() => void vi.restoreAllMocks());

const VALUE = JSON.stringify('v'.repeat(8_190));
const SETTINGS = { batchRegistersMax: 16 };
/** The time that SERVICE.md tells a client to wait. */
const ANSWER_MS_MAX = 6_000;

interface Answer {
  readonly outcome: string;
  readonly tookMs: number;
  readonly endedMs: number;
}

type Ask = (subject: string, body?: string) => Promise<Answer>;

function withPlainClient<Result>(scene: (ask: Ask, world: ServiceWorld) => Promise<Result>) {
  const prepare = ({ members }: ServiceWorld) => {
    for (const member of members) member.start(SETTINGS);
  };
  const play = async (world: ServiceWorld) => {
    for (const member of world.members) member.slowDown(20);
    const connection = await world.nats.connect();
    return await scene(async (subject, body) => {
      const startedMs = performance.now();
      const { headers } = await connection.request(`register.${subject}`, body, { timeout: 10_000 });
      const outcome = headers?.get('Nats-Service-Error-Code') || (headers?.get('Register-Outcome') ?? '');
      return { outcome: outcome || 'won', tookMs: performance.now() - startedMs, endedMs: performance.now() };
    }, world);
  };
  return withCaller(1, play, { prepare });
}

let written = 0;
const FORMS = {
  subject: (ask: Ask) => ask(`write.flood.${written++}`, VALUE),
  envelope: (ask: Ask) => ask('write', `{"register":"flood.${written++}","value":${VALUE}}`),
};

/** Keeps some writes unanswered, and returns the answers. */
async function keepUnanswered(count: number, durationMs: number, write: () => Promise<Answer>): Promise<Answer[]> {
  const [answers, endMs]: [Answer[], number] = [[], performance.now() + durationMs];
  const keepWriting = async () => {
    while (performance.now() < endMs) answers.push(await write());
  };
  await Promise.all(Array.from({ length: count }, keepWriting));
  return answers;
}

/** Returns the writes that win in a second. */
async function capacityOf(ask: Ask): Promise<number> {
  const endMs = performance.now() + 1_000;
  return (await keepUnanswered(64, 1_000, () => FORMS.subject(ask))).filter(({ endedMs }) => endedMs <= endMs).length;
}

const outcomesOf = (answers: readonly Answer[]) => [...new Set(answers.map(({ outcome }) => outcome))].sort();
const slowestOf = (answers: readonly Answer[]) => Math.max(...answers.map(({ tookMs }) => tookMs));

/** Keeps two seconds of work unanswered, which is more than an operation may take. */
const longQueue = (form: keyof typeof FORMS) =>
  withPlainClient(async (ask) =>
    outcomesOf(await keepUnanswered(2 * (await capacityOf(ask)), 2_500, () => FORMS[form](ask))),
  );

test.each(sample(['subject', 'envelope'] as const, 1))(
  'a long queue of plain writes wins whole: by %s',
  async (form) => {
    expect(await longQueue(form)).toEqual(['won']);
  },
);

test('a burst of two seconds wins whole, although both followers pause for a second', () =>
  withPlainClient(async (ask, { members }) => {
    const burst = Promise.all(Array.from({ length: 1_346 }, () => FORMS.subject(ask)));
    await sleep(300);
    for (const member of members.slice(1)) member.freeze();
    await sleep(1_000);
    for (const member of members.slice(1)) member.start();
    expect(outcomesOf(await burst)).toEqual(['won']);
  }));

test('without a majority, reads are unavailable, also those that have waited in the queue', () =>
  withPlainClient(async (ask, { members }) => {
    for (const member of members.slice(1)) member.kill();
    await sleep(5_000);
    const reads = Array.from({ length: 500 }, (_, at) => ask(`read.absent.${at}`));
    expect(outcomesOf(await Promise.all(reads))).toEqual(['504']);
  }));

test('a burst of two seconds wins whole as arrays of ten', () =>
  withPlainClient(async (_, { nats }) => {
    const connection = await nats.connect();
    const entry = () => `{"register":"flood.${written++}","value":${VALUE}}`;
    const ask = () =>
      connection.request('register.write', `[${Array.from({ length: 10 }, entry)}]`, { timeout: 10_000 });
    const replies = await Promise.all(Array.from({ length: 135 }, ask));
    expect(outcomesOf(replies.flatMap((reply) => reply.json<Answer[]>()))).toEqual(['won']);
  }));

longTest('writes that are published into a flood all win', () =>
  withPlainClient(async (ask, { nats, members }) => {
    const publisher = await nats.connect();
    const names = Array.from({ length: 300 }, (_, at) => `published.${at}`);
    const flood = offer({ perSecond: 2_000, warmupMs: 0, durationMs: 7_000 }, () => FORMS.subject(ask));
    await sleep(5_000);
    for (const name of names) publisher.publish(`register.write.${name}`, VALUE);
    await sleep(1_500);
    expect(names.filter((name) => !members[0]?.hasAccepted(name))).toEqual([]);
    await flood;
  }),
);

test('the checker finds a member that begins every write', async () => {
  vi.spyOn(RateWindow.prototype, 'hasRoom', 'get').mockReturnValue(true);
  expect(await longQueue('subject')).toContain('429');
});

test('a flood without end keeps the rate, with wins in time and refusals soon', () =>
  withPlainClient(async (ask) => {
    const capacity = await capacityOf(ask);
    const [answers, startedMs]: [Answer[], number] = [[], performance.now()];
    await offer({ perSecond: 3 * capacity, warmupMs: 0, durationMs: 7_000 }, async () =>
      answers.push(await FORMS.subject(ask)),
    );
    const ofSecond = (second: number) =>
      answers.filter(({ endedMs }) => Math.floor((endedMs - startedMs) / 1_000) === second);
    const shares = [1, 2, 3, 4, 5, 6].map(
      (at) => ofSecond(at).filter(({ outcome }) => outcome === 'won').length / capacity,
    );
    expect(Math.min(...shares)).toBeGreaterThan(0.8);
    expect(outcomesOf(answers)).toEqual(['429', 'won']);
    expect(slowestOf([...ofSecond(5), ...ofSecond(6)])).toBeLessThan(2_000);
  }));

test.each(sample([false, true], 1))('reads and retries do not wait behind held writes (outage: %s)', (isOutage) =>
  withPlainClient(async (ask, { members }) => {
    // The second write puts the decision into the cache.
    for (const value of ['1', '2']) await ask('write.old', value);
    if (isOutage) for (const member of members.slice(1)) member.freeze();
    const first = ask('write.first', '1');
    const burst = Promise.all(Array.from({ length: 1_500 }, () => FORMS.subject(ask)));
    const retry = ask('write.first', '1');
    await sleep(100);
    expect(members[0]?.status?.pending).toBeGreaterThan(1_000);
    const others = [await ask('write.old', '2'), ...(isOutage ? [] : [await ask('read.old'), await ask('read.never')])];
    expect(slowestOf(others)).toBeLessThan(100);
    expect((await retry).tookMs).toBeLessThan((await first).tookMs + 100);
    await burst;
  }),
);

test.each(sample([0, 5_000], 1))('%i ms into an outage, only writes that were proposed are unknown', (afterMs) =>
  withPlainClient(async (ask, { members }) => {
    await FORMS.subject(ask);
    for (const member of members.slice(1)) member.kill();
    await sleep(afterMs);
    const names = Array.from({ length: 1_000 }, (_, at) => `outage.${at}`);
    const answers = await Promise.all(names.map((name) => ask(`write.${name}`, VALUE)));
    expect(slowestOf(answers)).toBeLessThan(ANSWER_MS_MAX);
    expect(outcomesOf(answers)).toEqual(['503', '504']);
    expect(answers.filter(({ outcome }) => outcome === '504').length).toBeLessThan(200);
    for (const member of members.slice(1)) member.start(SETTINGS);
    await sleep(5_000);
    const refused = names.filter((_, at) => answers[at]?.outcome === '503');
    expect(refused.filter((name) => members.some((member) => member.hasAccepted(name)))).toEqual([]);
  }),
);

test('a write that waits is not overtaken by a batch or a publish for its register', () =>
  withPlainClient(async (ask, { nats }) => {
    const publisher = await nats.connect();
    const burst = Promise.all(Array.from({ length: 600 }, () => FORMS.subject(ask)));
    const first = Promise.all(['a', 'b'].map((name) => ask(`write.${name}`, '1')));
    await sleep(20);
    publisher.publish('register.write.a', '2');
    await Promise.all([ask('write', '[{"register":"b","value":2}]'), burst]);
    expect(outcomesOf(await first)).toEqual(['won']);
  }));

longTest('a member that drains finishes the writes that it holds', () =>
  withPlainClient(async (ask, { members }) => {
    const burst = Promise.all(Array.from({ length: 1_200 }, () => FORMS.subject(ask)));
    await sleep(100);
    members[0]?.drain();
    expect(outcomesOf(await burst)).toEqual(['won']);
  }),
);

longTest('between far members the window is larger', async () => {
  const burstMs = () =>
    withCaller(
      1,
      async ({ nats }) => {
        const connection = await nats.connect();
        const write = async () => {
          const startedMs = performance.now();
          await connection.request(`register.write.far.${written++}`, VALUE, { timeout: 10_000 });
          return performance.now() - startedMs;
        };
        await write();
        const timesMs = await Promise.all(Array.from({ length: 1_000 }, write));
        return quantile(
          timesMs.sort((a, b) => a - b),
          1,
        );
      },
      { prepare: ({ nats }) => ['n2', 'n3'].map((member) => Object.assign(nats.linkOf(member), { delayMs: 80 })) },
    );
  const scaledMs = await burstMs();
  const { end } = RateWindow.prototype;
  vi.spyOn(RateWindow.prototype, 'end').mockImplementation(function (this: RateWindow, begun) {
    // A window that measures no rate stays as it began.
    end.call(this, begun, false, 'burst');
  });
  expect(scaledMs).toBeLessThan(0.75 * (await burstMs()));
});
