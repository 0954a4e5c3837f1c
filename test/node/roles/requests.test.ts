import { describe, expect, test } from 'vitest';
import type { WriteResult } from '../../../src/common/contract/outcomes.ts';
import type { Announcing } from '../../../src/common/ports.ts';
import { problemOf } from '../../../src/node/nats/service/problems.ts';
import { DecisionCache } from '../../../src/node/roles/decision-cache.ts';
import type { TaskResult } from '../../../src/node/roles/proposer/task.ts';
import type { Tasks } from '../../../src/node/roles/proposer/tasks.ts';
import type { QuorumReader } from '../../../src/node/roles/reader/reader.ts';
import { Requests } from '../../../src/node/roles/requests.ts';
import { recordingAnnouncer } from '../../support/member/announcer.ts';
import { contextOf } from '../../support/member/context.ts';
import { accepted, proposal } from '../../support/paxos.ts';

const DECISION = accepted('1/n1/1', 'v');
const RETIRED = { outcome: 'refused', code: 410 };

/** The requests of a member, whose tasks all end with one result. */
function world(result: TaskResult, hearsMajority = true, isStalled = false, announcer?: Announcing) {
  const { context, store } = contextOf({ ports: { announcer } });
  const tasks: Pick<Tasks, 'has' | 'write'> = {
    has: () => false,
    write: (_, __, settle, onOver) => {
      onOver?.(result.type === 'decided');
      settle(result);
    },
  };
  const around = { prefix: { clash: null }, peers: { hearsMajority, isStalled } };
  const reader: Pick<QuorumReader, 'read'> = { read: (_, done) => done({ outcome: 'decided', decision: DECISION }) };
  const requests = new Requests(context, around, tasks as Tasks, reader as QuorumReader, new DecisionCache(10_000));
  const write = (opId = 'v') => new Promise((done) => requests.write('a', proposal(opId), done));
  const read = () => new Promise((done) => requests.read('a', done));
  return { store, tasks, requests, write, read };
}

test('a write wins only if the decision is its own proposal', async () => {
  const { write } = world({ type: 'decided', decision: DECISION });
  expect([await write('v'), await write('w')]).toEqual([
    { outcome: 'won', decision: DECISION },
    { outcome: 'lost', decision: DECISION },
  ]);
});

test('the announcer hears of a write that wins, and of none that loses', async () => {
  const announcer = recordingAnnouncer();
  const { write } = world({ type: 'decided', decision: DECISION }, true, false, announcer);
  await write('w');
  expect(announcer.onWon.mock.calls).toEqual([]);
  await write('v');
  expect(announcer.onWon.mock.calls).toEqual([['a', DECISION]]);
});

test('a retired name is refused even if its decision is in memory', async () => {
  const { store, write, read } = world({ type: 'decided', decision: DECISION });
  await write('w');
  store.retired.apply([{ kind: 'name', name: 'a' }]);
  expect([await write(), await read()]).toMatchObject([RETIRED, RETIRED]);
});

describe('a write without a decision', () => {
  test.each(['timeout', 'retired'] as const)('is never refused once it was proposed (%s)', async (type) => {
    expect(await world({ type, isProposed: true }).write()).toEqual({ outcome: 'unknown' });
  });

  test('is refused if it never was', async () => {
    expect(await world({ type: 'retired', isProposed: false }).write()).toMatchObject(RETIRED);
    expect(await world({ type: 'timeout', isProposed: false }).write()).toMatchObject({ code: 429 });
  });

  test.each([
    ['no majority is heard', false, false],
    ['it waits behind writes that get no votes', true, true],
  ])('is not blamed on overload while %s', async (_, hearsMajority, isStalled) => {
    const { requests, write } = world({ type: 'timeout', isProposed: false }, hearsMajority, isStalled);
    expect(await write()).toMatchObject({ code: 503, error: expect.stringContaining('no majority') });
    expect(await new Promise((done) => requests.write('a', proposal('v'), done, true))).toMatchObject({ code: 429 });
  });

  test('is blamed on overload if others were decided while it waited, however slow the answers are', async () => {
    const { tasks, write } = world({ type: 'decided', decision: DECISION }, true, true);
    expect(await write()).toMatchObject({ outcome: 'won' });
    tasks.write = (_, __, settle) => settle({ type: 'timeout', isProposed: false });
    expect(await write()).toMatchObject({ code: 429 });
  });

  test.each([true, false])('goes to the next epoch, which learns whether it was proposed: %s', async (isProposed) => {
    const { requests } = world({ type: 'moved', isProposed });
    const told = await new Promise((done) => requests.write('a', proposal('v'), (...told) => done(told)));
    expect(told).toEqual([undefined, !isProposed]);
  });

  test.each([true, false])('names a missing majority only if the member hears none: %s', async (hearsMajority) => {
    const result = await world({ type: 'timeout', isProposed: true }, hearsMajority).write();
    expect(problemOf(result as WriteResult, 'v')?.error).toMatch(
      hearsMajority ? /^The members took too long/ : /^No majority/,
    );
  });

  test('is never told that its register is empty', async () => {
    expect(await world({ type: 'empty' }).write()).toEqual({ outcome: 'unknown' });
  });
});
