import { setTimeout as sleep } from 'node:timers/promises';
import { Bank } from './bank.ts';
import { type Received, type Sent, type Server, serve } from './client.ts';
import { REQUESTS_PER_CONNECTION } from './connection.ts';
import { differences, summaryOf } from './differences.ts';
import { type Copy, named, type Release } from './kits/kit.ts';
import { type Mutex, mutexUntil } from './mutex.ts';
import { endingOf, KITS, leavesDoubt, type Scenario } from './scenario.ts';
import { collectTimers, LEASE_MS } from './timers.ts';

/**
 * The properties of the middleware, within the limits of IDEMPOTENCY.md and MIDDLEWARE.md:
 *
 * - `first`: A first request is answered as the application answers it without stele.
 * - `replay`: A replay is the handler's own response, plus whatever earlier middleware adds for this request.
 * - `once`: A handler that responds within `leaseMsMax` runs once, even if it waits behind a mutex, a timeout has
 *   answered or the client has left.
 * - `other`: A different request never gets a replay.
 * - `ends`: The middleware does not make a handler hang.
 * - `socket`: A finished request leaves nothing on its connection.
 */
type Property = 'first' | 'replay' | 'once' | 'other' | 'ends' | 'socket';

class Violation extends Error {}

function check(property: Property, holds: boolean, what: string): void {
  if (!holds) throw new Violation(`${property}: ${what}`);
}

const isReplay = ({ headers }: Received) => 'idempotent-replayed' in headers;

const frees = ({ releases }: Scenario, status: number, isError: boolean) =>
  releases === 'on 5xx' ? status >= 500 : releases === 'on errors' && isError;

const RELEASES = { never: {}, 'on errors': { releaseOnError: true }, 'on 5xx': { releaseOn: ['5xx'] } } as const;

/**
 * Plays a scenario, and returns the first violation of a property. The checker is the same application without stele.
 * @param seen gets what the clients have seen.
 * @param patienceMs the time for a result to be stored.
 * @param slackMs the time that a whole scenario may take beyond that.
 */
export async function violationIn(
  scenario: Scenario,
  release: Release,
  patienceMs = 20_000,
  seen: string[] = [],
  slackMs = 10_000,
): Promise<string | undefined> {
  const trial = new Trial(scenario, release, patienceMs, seen);
  const ending = new AbortController();
  try {
    const hanging = sleep(patienceMs + slackMs, 'first: a request gets no answer', { signal: ending.signal });
    return await Promise.race([trial.play().then(() => undefined), hanging]);
  } catch (error) {
    return error instanceof Violation ? error.message : `first: ${error}`;
  } finally {
    ending.abort();
    trial.close();
  }
}

class Trial {
  readonly #scenario: Scenario;
  readonly #stele: NonNullable<Copy['stele']>;
  readonly #patienceMs: number;
  readonly #bank = new Bank();
  readonly #servers: Server[] = [];
  readonly #timers = collectTimers();
  readonly #seen: string[];
  #bare!: Server;
  #guarded!: Server;
  /** The response of a timeout to the first request. */
  #timeouts: Received | undefined;

  constructor(scenario: Scenario, release: Release, patienceMs: number, seen: string[]) {
    this.#seen = seen;
    const options = { scope: `pay-${crypto.randomUUID()}`, callerOf: () => 'firm', waitMs: 0, leaseMs: LEASE_MS };
    this.#scenario = scenario;
    this.#stele = { ...release, options: { ...options, ...RELEASES[scenario.releases] } };
    this.#patienceMs = patienceMs;
  }

  async play(): Promise<void> {
    this.#bare = await this.#start({ stele: undefined }, new Bank().openAll());
    this.#guarded = await this.#start({});
    if (await this.#isRefused()) return;
    await this.#firstRequest();
    this.#bank.mayRespond.open();
    if (!endingOf(this.#scenario).lingers) await this.#expectEnded(this.#bank);
    const timeouts = leavesDoubt(this.#scenario) ? this.#timeouts : undefined;
    await (timeouts === undefined ? this.#retries() : this.#expectTimeoutKept(timeouts));
    const { registers, options } = this.#stele;
    for await (const { name } of registers.list(`${options.scope}.>`)) {
      const text = new TextDecoder().decode(await registers.readBytes(name));
      // If the timeout's response is the outcome, the header that the timeout has set belongs to it.
      const stored = timeouts === undefined ? text : text.replace('["x-late","visitor"]', '');
      check('replay', !stored.includes('visitor-') && !stored.includes('"visitor'), `a register holds ${stored}`);
    }
    await this.#expectEnded(this.#bank);
    if (this.#scenario.reuse !== 'never') await this.#reuseConnection();
    if (this.#scenario.mutex !== 'none') await this.#payBehind(mutexUntil(this.#scenario.mutex));
  }

  close(): void {
    this.#timers.stop();
    for (const server of this.#servers) server.close();
  }

  async #start(copy: Partial<Copy>, bank = this.#bank): Promise<Server> {
    const scenario = this.#scenario;
    const whole = { scenario, stele: this.#stele, hasTimeout: false, path: '/pay', ...bank, ...copy };
    const server = await serve(await KITS[scenario.framework].build(whole), scenario);
    this.#servers.push(server);
    return server;
  }

  /** Returns whether stele says that it cannot see the body, which it may only if earlier middleware hides it. */
  async #isRefused(): Promise<boolean> {
    const { before, framework } = this.#scenario;
    if (!before.some((name) => named(KITS[framework].parts, name).hidesBody)) return false;
    const bank = new Bank().openAll();
    const options = { ...this.#stele.options, scope: `${this.#stele.options.scope}-probe` };
    const { body } = await (await this.#start({ stele: { ...this.#stele, options } }, bank)).send({ visitor: 1 });
    return body.includes('payloadOf') && bank.runs === 0;
  }

  async #firstRequest(): Promise<void> {
    const { story } = this.#scenario;
    if (story === 'times out') return await this.#timeOut();
    if (story === 'breaks off') await this.#breakOff();
    if (story === 'finds no route') await this.#askOlderCopy();
    const { answer, leave } = await this.#begin();
    if (story === 'leaves') await leave();
    if (story === 'leaves' || story === 'overlaps') await this.#expectHeld();
    this.#bank.mayRespond.open();
    if (story !== 'leaves') await this.#compare('first', await answer, { visitor: 1 });
  }

  /** Sends a request until the handler begins. A request that came to nothing may hold the key for a moment. */
  async #begin(): Promise<ReturnType<Server['open']>> {
    for (const endMs = performance.now() + this.#patienceMs; ; await sleep(10)) {
      const opened = this.#guarded.open({ visitor: 1 });
      const early = await Promise.race([this.#bank.begun.opened, opened.answer]);
      if (early === undefined) return opened;
      const mayWait = early.status === 409 && !isReplay(early) && performance.now() < endMs;
      check('first', mayWait, `the handler did not run, and the client got ${early.status} ${early.body}`);
    }
  }

  async #timeOut(): Promise<void> {
    if (this.#scenario.leavesFirst) return await this.#leaveAndTimeOut();
    const stuck = new Bank();
    const bare = await this.#start({ stele: undefined, hasTimeout: true }, stuck);
    const hasty = await this.#start({ hasTimeout: true });
    const [got, expected] = [hasty.send({ visitor: 2 }), bare.send({ visitor: 2 })];
    await Promise.all([stuck.begun.opened, Promise.race([this.#bank.begun.opened, got])]);
    this.#timers.timeOut();
    this.#timeouts = await got;
    this.#expectSame('first', this.#timeouts, await expected);
    await this.#expectHeld();
  }

  async #leaveAndTimeOut(): Promise<void> {
    const { leave } = (await this.#start({ hasTimeout: true })).open({ visitor: 2 });
    await this.#bank.begun.opened;
    await leave();
    this.#timers.timeOut();
    await this.#expectHeld();
  }

  async #breakOff(): Promise<void> {
    const { arrived, leave } = this.#guarded.open({ visitor: 2, isHalf: true });
    await arrived;
    await sleep(5);
    await leave();
    // A wrong claim gets the time to be written. On a busy machine it may go unnoticed, but nothing fails.
    await sleep(20);
  }

  async #askOlderCopy(): Promise<void> {
    const [older, bare] = [await this.#start({ path: '/old' }), await this.#start({ path: '/old', stele: undefined })];
    this.#expectSame('first', await older.send({ visitor: 2 }), await bare.send({ visitor: 2 }));
  }

  /** Every handler of the scenarios ends without stele. No lease ends while this waits. */
  async #expectEnded(bank: Bank): Promise<void> {
    check('ends', await this.#eventually(() => bank.running === 0), 'a handler does not end');
  }

  async #reuseConnection(): Promise<void> {
    const sendTo = async (copy: Partial<Copy>) => {
      const bank = new Bank(this.#scenario.reuse === 'pipelined' ? REQUESTS_PER_CONNECTION : 1).openAll();
      const connection = await (await this.#start(copy, bank)).sendMany();
      await this.#expectEnded(bank);
      return connection;
    };
    const [expected, got] = [await sendTo({ stele: undefined }), await sendTo({})];
    check('first', got.statuses === expected.statuses, `one connection got ${got.statuses}, not ${expected.statuses}`);
    const isClean = await this.#eventually(() => {
      // An error of unknown origin keeps its attempt open.
      if (endingOf(this.#scenario).usesPool) this.#timers.nearLeaseEnd();
      return got.describe() === expected.describe();
    });
    check('socket', isClean, `it has ${got.describe()}, not ${expected.describe()}`);
  }

  /** No lease ends meanwhile. So a mutex that waits for one, and would let the others expire, answers nobody. */
  async #payBehind(mutex: Mutex): Promise<void> {
    const [bank, keys] = [new Bank().openAll(), ['ann', 'bob', 'cem']];
    const server = await this.#start({ mutex }, bank);
    const { status } = await this.#bare.send({ visitor: 8 });
    const { error, failsLate } = endingOf(this.#scenario);
    const isKept = (error ?? 0) < 500 && (failsLate || !frees(this.#scenario, status, error !== undefined));
    // Each client also retries while its first request is in the queue.
    const sent = (isKept ? [...keys, ...keys] : keys).map((key) => ({ visitor: 8, key }));
    for (const got of await Promise.all(sent.map((one) => this.#poll(one, false, server))))
      check('ends', got.status === status, `a client behind a mutex got ${got.status}, not ${status}`);
    check('once', bank.runs === keys.length, `${keys.length} clients behind a mutex caused ${bank.runs} runs`);
    await this.#expectEnded(bank);
  }

  async #eventually(holds: () => boolean): Promise<boolean> {
    for (const endMs = performance.now() + this.#patienceMs; !holds() && performance.now() < endMs;) await sleep(2);
    return holds();
  }

  async #expectHeld(): Promise<void> {
    const { status } = await this.#guarded.send({ visitor: 3 });
    check(
      'once',
      status === 409 && this.#bank.runs === 1,
      `a retry during the lease got ${status}, after ${this.#bank.runs} runs`,
    );
  }

  async #retries(): Promise<void> {
    const { error, lingers, usesPool, failsLate } = endingOf(this.#scenario);
    const status = error ?? (await this.#bare.send({ visitor: 4 })).status;
    const isFreed = !failsLate && frees(this.#scenario, status, error !== undefined);
    const waitsForLease = usesPool === true && status >= 500;
    if (waitsForLease && isFreed) return await this.#expectHeld();
    if (isFreed && lingers) await this.#expectHeld();
    this.#bank.mayEnd.open();
    // An error below 500 is an answer.
    const hasFailed = error !== undefined && error >= 500;
    if (hasFailed && !isFreed) await this.#expectHeld();
    else await this.#retry({ visitor: 4 }, isFreed, waitsForLease);
    if (isFreed) return;
    if (!hasFailed) await this.#retry({ visitor: 5 }, false, false);
    const other = await this.#guarded.send({ visitor: 6, amount: 9_000 });
    check('other', other.status === 422 && this.#bank.runs === 1, `another request got ${other.status} ${other.body}`);
  }

  async #expectTimeoutKept({ status }: Received): Promise<void> {
    check('once', !this.#bank.hasStopped, 'the timeout stopped the handler halfway');
    const isFreed = frees(this.#scenario, status, false);
    const got = await this.#poll({ visitor: 4 }, false);
    const holds = isFreed ? this.#bank.runs === 2 : this.#bank.runs === 1 && got.status === status;
    check('once', holds, `a retry after a timeout got ${got.status}, after ${this.#bank.runs} runs`);
  }

  /** Sends a request until its key is no longer held. */
  async #poll(sent: Sent, waitsForLease: boolean, server = this.#guarded): Promise<Received> {
    let got = await server.send(sent);
    for (const endMs = performance.now() + this.#patienceMs; got.status === 409 && performance.now() < endMs;) {
      if (waitsForLease) this.#timers.nearLeaseEnd();
      got = await sleep(10).then(() => server.send(sent));
    }
    return got;
  }

  async #retry(sent: Sent, isFreed: boolean, waitsForLease: boolean): Promise<void> {
    const got = await this.#poll(sent, waitsForLease);
    const { runs } = this.#bank;
    // Fastify's last resort is an error without any headers.
    const isMarked = !isFreed && !endingOf(this.#scenario).failsLate;
    check(
      'once',
      runs === (isFreed ? 2 : 1) && isReplay(got) === isMarked,
      `a retry got ${got.status}, after ${runs} runs`,
    );
    const { error } = endingOf(this.#scenario);
    // After a timeout, only the error handler of Hono can still make a page. Elsewhere a retry gets the status alone.
    const lacksPage = error !== undefined && !isFreed && this.#scenario.story === 'times out';
    if (lacksPage && this.#scenario.framework !== 'Hono') {
      check(
        'replay',
        got.status === error && got.body.includes('could not be kept'),
        `a retry got ${got.status} ${got.body}`,
      );
    } else await this.#compare(isFreed ? 'first' : 'replay', got, sent);
  }

  async #compare(property: Property, got: Received, sent: Sent): Promise<void> {
    this.#expectSame(property, got, await this.#bare.send(sent));
  }

  #expectSame(property: Property, got: Received, expected: Received): void {
    this.#seen.push(`${property}: ${summaryOf(got)}`);
    const found = differences(this.#scenario, got, expected);
    check(property, found.length === 0, found.join('; '));
  }
}
