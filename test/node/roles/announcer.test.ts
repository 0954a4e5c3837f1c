import { describe, expect, test } from 'vitest';
import { REPEATED, type SequenceHeader } from '../../../src/common/contract/sequence-header.ts';
import { Announcer, type AnnouncerParts } from '../../../src/node/roles/announcer/announcer.ts';
import type { Decide } from '../../../src/protocol/messages.ts';
import { contextOf } from '../../support/member/context.ts';
import { accepted } from '../../support/paxos.ts';

type Status = ReturnType<AnnouncerParts['status']>;

const decide = (name: string, value = 'v', ballot = '0/n1/1'): Decide => ({
  type: 'decide',
  name,
  decision: accepted(ballot, value),
});

/** The announcer of n2, a second after its start. */
async function world(first: Partial<Status> = {}) {
  const { context, clock, store } = contextOf({ self: 'n2' });
  const status: Status = { epoch: 0, behindMs: 0, peers: [], ...first };
  const sequencer: SequenceHeader[] = [];
  const published: string[] = [];
  const facts = { hasAllRules: true, oldVotes: [''], isPredecessorUp: false };
  const announcer = new Announcer({
    ...context,
    status: () => status,
    isSpread: () => status.region !== undefined,
    isPredecessorUp: () => facts.isPredecessorUp,
    hasAllRules: async () => facts.hasAllRules,
    isOldVote: (name) => facts.oldVotes.includes(name),
    publish: (name, _, sequenceHeader) => {
      sequencer.push(sequenceHeader);
      published.push(sequenceHeader.number === REPEATED ? `loss on ${name}` : name);
    },
  });
  void announcer.run(context.lifetime);
  /** Changes the status, lets time pass, and returns what was published since the last call. */
  const during = async (durationMs: number, change: Partial<Status> = {}) => {
    Object.assign(status, change);
    await clock.pass(durationMs);
    return published.splice(0);
  };
  await during(1_000);
  return { announcer, during, sequencer, store, facts };
}

test('chosen values are announced at once, and numbered within their family', async () => {
  const { announcer, during, sequencer } = await world();
  announcer.onChosen(['a.1', 'b.1', '_retired.1', 'a.2', 'a.2.x'].map((name) => decide(name)));
  expect(await during(0)).toEqual(['a.1', 'b.1', 'a.2', 'a.2.x']);
  expect(sequencer).toMatchObject([1, 1, 2, 1].map((number) => ({ number, suspectedMs: undefined })));
});

describe('a found decision', () => {
  test('is announced once, unless its proposer tells of it before or soon after', async () => {
    const { announcer, during } = await world();
    announcer.onTold([decide('before')]);
    announcer.onFound(['before', 'soon', 'never', 'never'].map((name) => decide(name)));
    await during(1_000);
    announcer.onTold([decide('soon')]);
    expect(await during(10_000)).toEqual(['never']);
  });

  test('beyond the budget becomes a reported loss', async () => {
    const { announcer, during } = await world();
    announcer.onFound(['a.1', 'a.2', 'a.3', 'a.4'].map((name) => decide(name, 'x'.repeat(65_536))));
    expect(await during(10_000)).toEqual(['a.1', 'a.2', 'loss on a.4']);
  });

  test('is not announced if the store had its vote before the start', async () => {
    const { announcer, during, facts } = await world();
    facts.oldVotes = ['old'];
    announcer.onFound([decide('old'), decide('new')]);
    expect(await during(10_000)).toEqual(['new']);
  });

  test('stays old for a second read, after the first has saved it, but its writer still gets it announced', async () => {
    const { announcer, during, facts } = await world();
    facts.oldVotes = ['old'];
    announcer.onFound([decide('old')]);
    facts.oldVotes = [];
    announcer.onFound([decide('old')]);
    expect(await during(10_000)).toEqual([]);
    announcer.onWon('old', decide('old').decision);
    expect(await during(10_000)).toEqual(['old']);
  });
});

describe('a member that may lack a rule of retirement', () => {
  const findAll = (announcer: Announcer) => {
    announcer.onWon('won', decide('won').decision);
    announcer.onFound(['a.1', 'a.2', 'a.3'].map((name) => decide(name, 'x'.repeat(65_536))));
  };

  test('publishes nothing that it has found, until a majority confirms its rules', async () => {
    const { announcer, during, facts } = await world({ region: 'west' });
    facts.hasAllRules = false;
    findAll(announcer);
    expect(await during(20_000)).toEqual([]);
    facts.hasAllRules = true;
    expect(await during(20_000)).toEqual(['won', 'a.1', 'a.2', 'loss on a.3']);
  });

  test('never publishes what turns out to be retired', async () => {
    const { announcer, during, store } = await world({ region: 'west' });
    announcer.onFound(Array.from({ length: 300 }, (_, at) => decide(`b.${at}`, 'x'.repeat(65_536))));
    findAll(announcer);
    Object.assign(store.retired, { covers: () => true });
    expect(await during(20_000)).toEqual([]);
  });
});

test('won writes that wait are bounded, and the rest becomes a reported loss', async () => {
  const { announcer, during, facts } = await world();
  facts.hasAllRules = false;
  const { decision } = decide('a', 'x'.repeat(1_048_576));
  for (let at = 1; at <= 100; at += 1) announcer.onWon(`a.${at}`, decision);
  await during(10_000);
  facts.hasAllRules = true;
  expect(await during(10_000)).toEqual([...Array.from({ length: 16 }, (_, at) => `a.${at + 1}`), 'loss on a.100']);
});

describe('a backlog is not announced', () => {
  test.each([undefined, 'west'])('after a start, in region %s', async (region) => {
    const { announcer, during } = await world({ behindMs: null, region });
    announcer.onFound([decide('a.1')]);
    expect(await during(10_000, { behindMs: 0 })).toEqual([]);
  });

  test('by a new store, whose incarnation is in the old ballots', async () => {
    const { announcer, during } = await world({ behindMs: null });
    announcer.onFound([decide('a.1', 'v', '0/n2/1')]);
    expect(await during(10_000, { behindMs: 0 })).toEqual([]);
  });

  test.each([undefined, 'west'])('after a reconnect, in region %s', async (region) => {
    const { announcer, during } = await world({ region });
    await during(5_000, { notReady: ['quorum'] });
    announcer.onReconnect();
    announcer.onFound([decide('a.1')]);
    expect(await during(10_000, { notReady: undefined })).toEqual([]);
  });

  test('after its region was cut off, where a loss is reported once the member is back', async () => {
    const { announcer, during } = await world({ region: 'west' });
    announcer.onTold([decide('b.1')]);
    expect(await during(20_000, { notReady: ['quorum'] })).toEqual([]);
    announcer.onFound(['a.2', 'a.3', 'a.3.paid'].map((name) => decide(name)));
    expect(await during(20_000, { notReady: undefined })).toEqual(['loss on a.3.paid', 'loss on a.3']);
  });
});

describe('a write that is answered won', () => {
  test('is announced, even from a backlog, and not again for a retry', async () => {
    const { announcer, during } = await world({ behindMs: null });
    announcer.onFound([decide('a')]);
    announcer.onWon('a', decide('a').decision);
    expect(await during(2_000)).toEqual(['a']);
    announcer.onWon('a', decide('a').decision);
    expect(await during(10_000)).toEqual([]);
  });

  test('is announced again if its announcement may have been lost with the connection', async () => {
    const { announcer, during } = await world();
    const own = decide('a', 'v', '1/n2/1');
    announcer.onChosen([own]);
    announcer.onReconnect();
    announcer.onWon('a', own.decision);
    expect(await during(2_000)).toEqual(['a', 'a']);
  });

  test('is announced if it was chosen at its own ballot, and this member only found that out later', async () => {
    const { announcer, during } = await world({ behindMs: null });
    const own = decide('a', 'v', '0/n2/1');
    announcer.onFound([own]);
    announcer.onWon('a', own.decision);
    expect(await during(2_000)).toEqual(['a']);
  });

  test('in another region is announced if its fast proposer stays silent', async () => {
    const { announcer, during } = await world({ region: 'west', behindMs: null });
    for (const name of ['a', 'b']) announcer.onWon(name, decide(name).decision);
    announcer.onTold([decide('a')]);
    expect(await during(10_000)).toEqual(['b']);
  });
});

test('in regions, the latest chosen values are announced again after a reconnect', async () => {
  const { announcer, during } = await world({ region: 'west' });
  announcer.onChosen([decide('a.1')]);
  await during(3_000);
  announcer.onChosen([decide('a.2'), decide('a.3')]);
  await during(1_000);
  announcer.onReconnect();
  expect(await during(10_000)).toEqual(['a.3', 'a.2']);
});

test('in regions, the restart of a member shows in later sequence headers', async () => {
  const { announcer, during, sequencer } = await world({ region: 'west' });
  await during(1_000, { peers: [{ member: 'n1', up: true, incarnation: 2, silentMs: 0 }] });
  announcer.onChosen([decide('a')]);
  expect(sequencer).toMatchObject([{ suspectedMs: 500 }]);
});

test.each([
  { region: undefined, suspectedMs: undefined },
  { region: 'west', suspectedMs: 2_000 },
])('in region $region, later sequence headers date a reconnect at $suspectedMs ms', async ({ region, suspectedMs }) => {
  const { announcer, during, sequencer, store } = await world({ region });
  Object.defineProperty(store, 'registers', { value: 1 });
  announcer.onReconnect();
  await during(2_000);
  announcer.onChosen([decide('a')]);
  expect(sequencer).toMatchObject([{ suspectedMs }]);
});

test.each([
  { cluster: 'an empty cluster does not show', registers: 0, ages: [undefined, undefined, undefined] },
  { cluster: 'a used cluster shows after the handover', registers: 1, ages: [undefined, 2_000, 3_000] },
])('in later sequence headers, taking the writes of $cluster', async ({ registers, ages }) => {
  const { announcer, during, sequencer, store } = await world();
  Object.defineProperty(store, 'registers', { value: registers });
  announcer.onTakeOver();
  for (const name of ['a', 'b', 'c']) {
    await during(1_000);
    announcer.onChosen([decide(name)]);
  }
  expect(sequencer.map(({ suspectedMs }) => suspectedMs)).toEqual(ages);
  expect(sequencer[2]?.series).toBe(sequencer[1]?.series);
});

test.each([
  { where: 'is no loss', region: undefined, suspectedMs: undefined },
  { where: 'is a loss in regions', region: 'eu', suspectedMs: 2_000 },
])('taking the writes from a member that lives on $where', async ({ region, suspectedMs }) => {
  const { announcer, during, sequencer, store, facts } = await world(region === undefined ? {} : { region });
  Object.defineProperty(store, 'registers', { value: 1 });
  facts.isPredecessorUp = true;
  announcer.onTakeOver();
  await during(2_000);
  announcer.onChosen([decide('a')]);
  expect(sequencer).toMatchObject([{ suspectedMs }]);
});
