import { EventEmitter, once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { ErrorCode, NatsError } from 'nats';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { createRegisters, type Registers, UnknownOutcomeError, WaitTimeoutError } from '../../src/index.ts';
import {
  claim,
  commit,
  currentTerm,
  elect,
  fateOf,
  nextTerm,
  runOnce,
  SharedLog,
  type Term,
  withIdempotencyKey,
} from '../../src/recipes/index.ts';
import { type Cluster, startCluster } from '../support/cluster.ts';
import { PATIENT, unhurried } from '../support/patient.ts';

let cluster: Cluster;
let registers: Registers;
beforeAll(async () => {
  cluster = await startCluster();
  await cluster.ready();
  registers = createRegisters(cluster.connection, PATIENT);
});
afterAll(() => cluster?.stop());

/** Registers whose first writes are not answered: they are carried out, and the caller does not hear of it. */
function unansweredFor(writes: number, timeoutMs: number = PATIENT.timeoutMs, ending = ''): Registers {
  let left = writes;
  const connection: typeof cluster.connection = Object.create(cluster.connection, {
    request: {
      value: async (...request: Parameters<typeof connection.request>) => {
        const answer = await unhurried(cluster.connection).request(...request);
        if (!request[0].includes('.write.') || !request[0].endsWith(ending) || left === 0) return answer;
        left -= 1;
        throw new NatsError('the answer was lost', ErrorCode.Timeout);
      },
    },
  });
  return createRegisters(connection, { timeoutMs });
}

const caught = (promise: Promise<unknown>) =>
  promise.then(
    () => undefined,
    (error: unknown) => error,
  );

describe('claim', () => {
  test('gives a name to one of all who claim it at once, and tells the others who has it', async () => {
    const owners = Array.from({ length: 20 }, (_, index) => `account-${index}`);
    const claims = await Promise.all(owners.map((owner) => claim(registers, 'users.ada', owner)));
    const [winner] = claims.filter(({ isOurs }) => isOurs);
    expect(claims.map(({ isOurs }) => isOurs).filter(Boolean)).toHaveLength(1);
    expect(new Set(claims.map(({ owner }) => owner))).toEqual(new Set([winner?.owner]));
    expect(owners[claims.findIndex(({ isOurs }) => isOurs)]).toBe(winner?.owner);
  });

  test('tells an owner that never heard of its claim that the name is its own', async () => {
    expect(await caught(claim(unansweredFor(100, 300), 'users.bob', 'account-1'))).toBeInstanceOf(UnknownOutcomeError);
    expect(await claim(registers, 'users.bob', 'account-1')).toEqual({ owner: 'account-1', isOurs: true });
    expect(await claim(registers, 'users.bob', 'account-2')).toEqual({ owner: 'account-1', isOurs: false });
  });
});

describe('withIdempotencyKey', () => {
  test('keeps nothing of a handler that threw, and runs it again', async () => {
    const failing = () => Promise.reject(new Error('declined'));
    await expect(withIdempotencyKey(registers, 'payments.2', failing)).rejects.toThrow('declined');
    expect(await withIdempotencyKey(registers, 'payments.2', async () => null)).toBeNull();
    expect(await withIdempotencyKey(registers, 'payments.2', async () => 'later')).toBeNull();
  });

  test('gives the result of a call that never heard of its own, and runs nothing', async () => {
    const unheard = withIdempotencyKey(unansweredFor(100, 300, 'payments.3'), 'payments.3', async () => 'first');
    expect(await caught(unheard)).toBeInstanceOf(UnknownOutcomeError);
    const again = () => Promise.reject(new Error('it ran again'));
    expect(await withIdempotencyKey(registers, 'payments.3', again)).toBe('first');
  });
});

describe('a result that no register can hold', () => {
  test.each([
    ['a BigInt', () => 1n, /bigint/],
    ['undefined', () => undefined, /undefined/],
    ['a Map', () => ({ paid: new Map() }), /Map/],
    ['too much text', () => 'x'.repeat(70_000), /larger than a register can be/],
  ])('%s: the handler runs once, and everybody is told so', async (what, resultOf, why) => {
    const key = `lost.${what.replaceAll(' ', '-')}`;
    let runs = 0;
    const call = () =>
      withIdempotencyKey(registers, key, async () => {
        runs += 1;
        return resultOf() as string;
      });
    for (const error of [await caught(call()), await caught(call()), await caught(call())]) {
      expect(error).toMatchObject({ code: 'STELE_VALUE', isRetryable: false, message: expect.stringMatching(why) });
      expect(String(error)).toMatch(/ran, and is not run again/);
      expect(String(error)).not.toMatch(/nothing was|was not written/i);
    }
    expect(runs).toBe(1);
    if (what === 'undefined') return; // A job may have no result.
    const job = async () => resultOf();
    for (const worker of ['a', 'b']) {
      const error = await caught(runOnce<unknown>(registers, `${key}.job`, worker, job));
      expect(String(error)).toMatch(why);
      expect(String(error)).toMatch(/The job ran, and is not run again/);
      expect(String(error)).not.toMatch(/nothing was|was not written/i);
    }
  });

  test('is told also where the registers have a codec of their own', async () => {
    const codec = {
      encode: (value: unknown) => {
        if (typeof value !== 'string') throw new Error('it writes text alone');
        return new TextEncoder().encode(value);
      },
      decode: (bytes: Uint8Array) => new TextDecoder().decode(bytes),
    };
    const texts = createRegisters(cluster.connection, { ...PATIENT, codec });
    const call = (result: string | number) => withIdempotencyKey(texts, 'lost.codec', async () => result);
    expect(await caught(call(17))).toMatchObject({ code: 'STELE_VALUE' });
    expect(await caught(call('17'))).toMatchObject({ code: 'STELE_VALUE' });
  });
});

describe('runOnce', () => {
  test('runs a job for one of all who call, and gives all of them its result', async () => {
    const runs: string[] = [];
    const call = (worker: string) =>
      runOnce(registers, 'jobs.1', worker, async () => {
        runs.push(worker);
        return { sent: 3 };
      });
    const results = await Promise.all(['a', 'b', 'c', 'd'].map(call));
    expect(results).toEqual(Array(4).fill({ sent: 3 }));
    expect(runs).toEqual([await registers.read('jobs.1.started')]);
  });

  test('runs it once although the first answers were lost', async () => {
    let runs = 0;
    const work = async () => {
      runs += 1;
    };
    const [mine, other] = [unansweredFor(2), registers];
    expect(await runOnce(mine, 'jobs.2', 'a', work)).toBeUndefined();
    expect(await runOnce(other, 'jobs.2', 'a', work)).toBeUndefined();
    expect(runs).toBe(1);
  });

  test.each([
    ['fails', () => Promise.reject(new Error('no paper')), /no paper/],
    [
      'throws at once',
      () => {
        throw new Error('no ink');
      },
      /no ink/,
    ],
    ['fails with a plain object', () => Promise.reject({ message: 'no toner' }), /no toner/],
    ['fails with a value without a text', () => Promise.reject(Object.create(null)), /job failed/],
    [
      'fails with an error without a message',
      () => Promise.reject(Object.assign(new Error(), { message: undefined })),
      /job failed/,
    ],
    ['has a result that cannot be written', async () => new Map(), /JSON/],
  ])('tells everybody that it %s', async (what, work, message) => {
    const job = `jobs.${what.replaceAll(' ', '-')}`;
    await expect(runOnce<unknown>(registers, job, 'a', work)).rejects.toThrow(message);
    await expect(runOnce<unknown>(registers, job, 'b', async () => 'ran again')).rejects.toThrow(message);
  });

  test('tells the others the result of a job whose caller has left', async () => {
    const caller = new AbortController();
    const work = async () => {
      caller.abort();
      return 'done';
    };
    expect(await runOnce(registers, 'jobs.4', 'a', work, { signal: caller.signal })).toBe('done');
    expect(await runOnce(registers, 'jobs.4', 'b', work)).toBe('done');
  });

  test('leaves a job alone whose worker died, until somebody gives it up; the worker is told the same', async () => {
    const worker = new EventEmitter();
    const stuck = runOnce(registers, 'jobs.3', 'a', () => once(worker, 'back'));
    await registers.waitFor('jobs.3.started');
    const work = async () => 'ran again';
    const waiting = runOnce(registers, 'jobs.3', 'b', work, { timeoutMs: 300 });
    expect(await caught(waiting)).toBeInstanceOf(WaitTimeoutError);
    await registers.write('jobs.3.ended', { error: 'given up' });
    await expect(runOnce(registers, 'jobs.3', 'b', work)).rejects.toThrow('given up');
    worker.emit('back');
    await expect(stuck).rejects.toThrow('given up');
  });
});

describe('elect', () => {
  test('gives each epoch one leader, whom everybody is told', async () => {
    expect(await currentTerm(registers, 'billing')).toBeUndefined();
    let term: Term | undefined;
    for (const epoch of [1, 2, 3, 4, 5, 6]) {
      const ended = term;
      const terms = await Promise.all(['a', 'b', 'c'].map((name) => elect(registers, 'billing', name, ended)));
      [term] = terms;
      expect(terms).toEqual(Array(3).fill({ epoch, leader: expect.stringMatching(/^[abc]$/) }));
      expect(new Set(terms.map(({ leader }) => leader)).size).toBe(1);
      expect(await currentTerm(registers, 'billing')).toEqual(term);
    }
  });

  test('tells a candidate that never heard of its victory that it leads', async () => {
    expect(await caught(elect(unansweredFor(100, 300), 'mail', 'a'))).toBeInstanceOf(UnknownOutcomeError);
    expect(await elect(registers, 'mail', 'b')).toEqual({ epoch: 1, leader: 'a' });
    expect(await elect(registers, 'mail', 'a')).toEqual({ epoch: 1, leader: 'a' });
  });

  test('tells the old leader that its term is over', async () => {
    const term = await elect(registers, 'search', 'a');
    const next = nextTerm(registers, 'search', term);
    await elect(registers, 'search', 'b', term);
    expect(await next).toEqual({ epoch: 2, leader: 'b' });
  });
});

describe('commit', () => {
  test('commits what all have prepared, and aborts what one could not', async () => {
    expect(await commit(registers, 'transfers.1', Promise.all([Promise.resolve()]))).toBe('committed');
    expect(await fateOf(registers, 'transfers.1', 1_000)).toBe('committed');
    expect(await commit(registers, 'transfers.2', Promise.reject(new Error('no funds')))).toBe('aborted');
    expect(await fateOf(registers, 'transfers.2', 1_000)).toBe('aborted');
  });

  test('agrees with a service that lost its patience at the same moment', async () => {
    const fates = await Promise.all(
      Array.from({ length: 20 }, async (_, index) => {
        const transaction = `races.${index}`;
        const patient = fateOf(registers, transaction, 1 + index);
        const own = commit(registers, transaction, sleep(index));
        return Promise.all([own, patient]);
      }),
    );
    for (const [own, other] of fates) expect(own).toBe(other);
  });

  test('leaves a transaction whose coordinator is gone to those who wait for it', async () => {
    const fates = await Promise.all([1, 2, 3].map(() => fateOf(registers, 'transfers.3', 50)));
    expect(fates).toEqual(['aborted', 'aborted', 'aborted']);
    expect(await commit(registers, 'transfers.3', Promise.resolve())).toBe('aborted');
  });
});

describe('SharedLog', () => {
  const entriesOf = async <Entry>(log: SharedLog<Entry>, from?: number) => {
    const entries = [];
    for await (const entry of log.read(from)) entries.push(entry);
    return entries;
  };

  test('puts what many append at once in one order, each entry once', async () => {
    const appended = await Promise.all(
      ['a', 'b', 'c'].map(async (writer) => {
        const log = new SharedLog<string>(registers, 'ledger');
        const entries = Array.from({ length: 130 }, (_, index) => `${writer}${index}`);
        const positions = await log.append(entries);
        return entries.map((entry, index) => ({ position: positions[index], entry }));
      }),
    );
    const seen = await entriesOf(new SharedLog(registers, 'ledger'));
    expect(seen).toEqual(appended.flat().sort((one, other) => Number(one.position) - Number(other.position)));
    expect(await entriesOf(new SharedLog(registers, 'ledger'), 200)).toEqual(
      seen.filter(({ position }) => position >= 200),
    );
  });

  test('shows nobody an entry before one that they have read, however many append meanwhile', async () => {
    const readings: unknown[][] = [];
    const appending = Promise.all(
      ['a', 'b', 'c'].map(async (writer) => {
        const log = new SharedLog<string>(registers, 'growing');
        for (let turn = 0; turn < 8; turn += 1) {
          await log.append([0, 1, 2, 3].map((index) => `${writer}${turn}${index}`));
          // One writer lets a whole reading pass now and then, so that the readings differ at any speed.
          if (writer === 'a' && turn % 3 === 0)
            await expect.poll(() => readings.length).toBeGreaterThan(readings.length + 1);
        }
      }),
    ).then(() => false);
    while (await Promise.race([appending, sleep(5, true)])) {
      readings.push(await entriesOf(new SharedLog<string>(registers, 'growing')));
    }
    const all = await entriesOf(new SharedLog<string>(registers, 'growing'));
    expect(all).toHaveLength(96);
    for (const reading of readings) expect(reading).toEqual(all.slice(0, reading.length));
    expect(new Set(readings.map(({ length }) => length)).size).toBeGreaterThan(2);
  });

  test('puts an entry behind all that were appended before it', async () => {
    const [one, other] = [new SharedLog<number>(registers, 'order'), new SharedLog<number>(registers, 'order')];
    for (let turn = 0; turn < 10; turn += 2) {
      await one.append([turn]);
      await other.append([turn + 1]);
    }
    expect((await entriesOf(one)).map(({ entry }) => entry)).toEqual([0, 1, 2, 3, 4, 5, 6, 7, 8, 9]);
  });

  test('fills holes before it appends, so nothing turns up before an entry later', async () => {
    for (const position of [0, 1, 3, 5]) await registers.write(`late.${position}`, [`entry ${position}`]);
    expect(await new SharedLog<string>(registers, 'late').append(['next'])).toEqual([6]);
    for (const position of [2, 4]) {
      expect(await registers.write(`late.${position}`, ['too late'])).toMatchObject({ outcome: 'lost', value: [] });
    }
  });

  test('fills the holes that an appender left, and its late write loses', async () => {
    // It died while it appended five: two of them did not get through.
    for (const position of [0, 1, 3, 5]) await registers.write(`holes.${position}`, [`entry ${position}`]);
    const log = new SharedLog<string>(registers, 'holes');
    const before = await entriesOf(log);
    expect(before.map(({ position }) => position)).toEqual([0, 1, 3, 5]);
    expect(await registers.write('holes.2', ['entry 2'])).toMatchObject({ outcome: 'lost' });
    expect(await log.append(['next', 'last'])).toEqual([6, 7]);
    expect((await entriesOf(log)).map(({ position }) => position)).toEqual([0, 1, 3, 5, 6, 7]);
  });
});
