import { beforeEach, describe, expect, test } from 'vitest';
import { EntryDraft } from '../../../src/node/retire/entry-draft.ts';
import { KEEPS_MAX, RETIREMENTS_MAX, type Retirement, Retirements } from '../../../src/protocol/retirement.ts';
import { Cluster, START_MS } from '../cluster.ts';

const MEMBERS = ['n1', 'n2', 'n3'];
const GONE = { outcome: 'refused', code: 410 };
const YEAR_MS = 365 * 86_400_000;

let cluster: Cluster;
beforeEach(async () => {
  cluster = new Cluster();
  await cluster.start();
});

async function resultOf<Result>(answer: { result?: Result | undefined }, waitMs = 200): Promise<Result | undefined> {
  await cluster.clock.pass(waitMs);
  return answer.result;
}
const retiredAt = (member: string) => cluster.stores.get(member)?.retired;
const markMs = () => (retiredAt('n1')?.markOf('pay') ?? Number.NaN) - START_MS;

describe('a rule', () => {
  test('closes its names at every member, written or not, and leaves the others', async () => {
    for (const name of ['orders.1', 'orders2']) await resultOf(cluster.write('n1', name, 'alice'));
    await resultOf(cluster.write('n2', 'orders.1', 'bob'));
    expect(await resultOf(cluster.retire('n3', 'orders'))).toEqual({ outcome: 'retired', isNew: true });
    for (const member of MEMBERS) {
      for (const name of ['orders', 'orders.1', 'orders.2.x']) {
        expect(await resultOf(cluster.read(member, name))).toMatchObject(GONE);
        expect(await resultOf(cluster.write(member, name, 'carol'))).toMatchObject(GONE);
      }
      expect(await resultOf(cluster.read(member, 'orders2'))).toMatchObject({ outcome: 'decided' });
    }
    expect(await resultOf(cluster.retire('n1', 'orders.1'))).toEqual({ outcome: 'retired', isNew: false });
    expect(cluster.statusOf('n2')?.retirement).toMatchObject({ entries: 1, rules: 1 });
  });

  test('holds at a home that missed it: its write is never won, nor called refused after it was proposed', async () => {
    cluster.silence('n1');
    await cluster.clock.pass(10);
    const retiring = cluster.retire('n2', 'orders');
    await cluster.clock.pass(100);
    expect(retiring.result).toMatchObject({ outcome: 'retired' });
    cluster.unsilence('n1');
    const [write, read] = [cluster.write('n1', 'orders.1', 'alice'), cluster.read('n1', 'orders.2')];
    expect(await resultOf(write)).toEqual({ outcome: 'unknown' });
    expect(read.result).toMatchObject(GONE);
    await cluster.clock.pass(3_000);
    expect(retiredAt('n1')?.covers('orders.1')).toBe(true);
  });

  test('is not confirmed without a majority', async () => {
    cluster.silence('n2');
    cluster.silence('n3');
    expect(await resultOf(cluster.retire('n1', 'orders'), 10_000)).toMatchObject({ outcome: 'refused', code: 503 });
    expect(retiredAt('n1')?.entries).toBe(0);
  });

  test('shares an entry with those that wait, and none is lost when members compete', async () => {
    const answers = Array.from({ length: 300 }, (_, at) => cluster.retire(`n${1 + (at % 3)}`, `people.${at}`));
    await cluster.clock.pass(1_900);
    expect(answers.filter(({ result }) => result?.outcome !== 'retired')).toEqual([]);
    expect(MEMBERS.map((member) => retiredAt(member)?.size)).toEqual([300, 300, 300]);
    expect(retiredAt('n1')?.entries).toBeLessThan(10);
  });

  test('with a time that only a minority has reached is refused', async () => {
    cluster.skewsMs.set('n1', YEAR_MS);
    const refusal = await resultOf(cluster.retire('n1', 'pay', { before: '2027-01-01' }));
    expect(refusal).toMatchObject({ code: 400, error: expect.stringContaining('in the future') });
    expect(retiredAt('n1')?.entries).toBe(0);
  });
});

describe('a mark with a keep', () => {
  beforeEach(async () => {
    expect(await resultOf(cluster.retire('n2', 'pay', { keep: '10s' }))).toMatchObject({ outcome: 'retired' });
  });

  test('follows the time by a step, also without the home, until it is stopped', async () => {
    await cluster.clock.pass(30_000);
    expect(cluster.clock.now() - markMs()).toBeGreaterThanOrEqual(10_000);
    expect(cluster.clock.now() - markMs()).toBeLessThan(11_500);
    cluster.silence('n1');
    await cluster.clock.pass(60_000);
    expect(cluster.statusOf('n2')?.retirement?.markLagMs).toBeLessThan(500);
    expect(cluster.statusOf('n1')?.retirement?.markLagMs).toBeGreaterThan(55_000);
    await resultOf(cluster.retire('n2', 'pay', { keep: 'forever' }));
    const stopped = retiredAt('n2')?.markOf('pay');
    await cluster.clock.pass(10_000);
    expect(retiredAt('n2')?.markOf('pay')).toBe(stopped);
  });

  test('ignores one clock that jumps ahead', async () => {
    cluster.skewsMs.set('n1', YEAR_MS);
    await cluster.clock.pass(20_000);
    expect(cluster.clock.now() - markMs()).toBeGreaterThanOrEqual(10_000);
  });

  test('moves although the clock of the leader is far behind', async () => {
    cluster.skewsMs.set('n1', -YEAR_MS);
    await cluster.clock.pass(20_000);
    expect(cluster.clock.now() - markMs()).toBeLessThan(11_500);
  });

  test('moves little faster than time if all clocks jump, even if the request is repeated', async () => {
    const [fromMs, fromMark] = [cluster.clock.now() - 200, markMs()];
    for (const member of MEMBERS) cluster.skewsMs.set(member, YEAR_MS);
    expect(await resultOf(cluster.retire('n3', 'pay', { keep: '10s' }))).toEqual({
      outcome: 'retired',
      isNew: false,
      lagMs: expect.closeTo(YEAR_MS, -5),
    });
    await cluster.clock.pass(20_000);
    expect(markMs() - fromMark).toBeGreaterThan(15_000);
    expect(markMs() - fromMark).toBeLessThanOrEqual(1.25 * (cluster.clock.now() - fromMs));
    expect(cluster.statusOf('n1')?.retirement?.markLagMs).toBeGreaterThan(YEAR_MS / 2);
  });
});

describe('at the limits', () => {
  const table = (length: number, ruleOf: (name: string) => Retirement[]) => {
    const retired = new Retirements();
    retired.apply(Array.from({ length }, (_, at) => ruleOf(`a${at}`)).flat());
    return new EntryDraft(retired, START_MS);
  };

  test('a further rule is refused, and a mark still moves', () => {
    const draft = table(RETIREMENTS_MAX - 1, (name) => [{ kind: 'time', name, before: 5 }]);
    expect(draft.add({ kind: 'name', name: 'last' })).toBe(true);
    expect(draft.add({ kind: 'name', name: 'more' })).toMatchObject({ code: 413 });
    expect(draft.add({ kind: 'time', name: 'a1', before: 6 })).toBe(true);
    expect(draft.rules.map(({ name }) => name)).toEqual(['last', 'a1']);
  });

  test('a further keep is refused', () => {
    const draft = table(KEEPS_MAX, (name) => [{ kind: 'keep', name, keepMs: 1_000 }]);
    expect(draft.add({ kind: 'keep', name: 'more', keepMs: 1_000 })).toMatchObject({ code: 413 });
    expect(draft.add({ kind: 'keep', name: 'a1', keepMs: null })).toBe(true);
  });
});
