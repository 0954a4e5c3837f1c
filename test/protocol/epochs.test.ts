import { describe, expect, it, test } from 'vitest';
import { NO_BALLOT } from '../../src/protocol/ballot.ts';
import {
  adopted,
  hasEnded,
  isOver,
  mayEnter,
  mustTransfer,
  onSealedRequest,
  peersIn,
  replicasAfter,
  transferParts,
  transferred,
} from '../../src/protocol/epochs.ts';
import { registerOfEpoch, UNTOUCHED } from '../../src/protocol/register.ts';
import { accept, accepted, ballot, decide, prepare, QUERY, state } from '../support/paxos.ts';

const REPLICAS = ['n1', 'n2', 'n3'].map((member) => ({ member, storeId: `of-${member}` }));
const EPOCH = { number: 4, replicas: REPLICAS };

describe('a sealed acceptor', () => {
  const held = state('1/n1/1', accepted('1/n1/1', 'alice'));

  it('promises and accepts nothing, and does not say what it holds', () => {
    for (const request of [prepare('9/n1/1'), accept('9/n1/1', 'bob'), QUERY]) {
      for (const own of [UNTOUCHED, held]) expect(onSealedRequest(own, request)).toEqual({ state: own, reply: null });
    }
  });

  it('answers with a decision that it knows, and learns others', () => {
    const decided = { ...held, decided: true };
    expect(onSealedRequest(decided, QUERY).reply).toMatchObject({ type: 'decided' });
    expect(onSealedRequest(held, decide('2/n2/1', 'bob')).state).toMatchObject({ decided: true });
  });

  it('goes on voting on the registers of epochs', () => {
    const name = registerOfEpoch(5);
    expect(onSealedRequest(UNTOUCHED, { ...prepare('1/n1/1'), name }).reply).toMatchObject({ type: 'promised' });
    expect(onSealedRequest(UNTOUCHED, { ...accept('1/n1/1', 'x'), name }).reply).toMatchObject({ type: 'accepted' });
  });
});

test('an epoch has ended once a majority of the stores that it names is sealed', () => {
  expect(hasEnded(EPOCH, ['of-n1'])).toBe(false);
  expect(hasEnded(EPOCH, ['of-n1', 'new-of-n2'])).toBe(false);
  expect(hasEnded(EPOCH, ['of-n1', 'of-n1'])).toBe(false);
  expect(hasEnded(EPOCH, ['of-n1', 'of-n3'])).toBe(true);
});

describe('the transferred state of an epoch', () => {
  const low = { accepted: accepted('1/n1/1', 'alice'), decided: false };
  const high = { accepted: accepted('2/n2/1', 'bob'), decided: false };
  const known = { accepted: accepted('0/n1/1', 'carol'), decided: true };

  it('has the registers whose decision not every sealed store knows, and no others', () => {
    expect(mustTransfer([undefined, undefined])).toBe(false);
    expect(mustTransfer([state('3/n1/1'), undefined])).toBe(false);
    expect(mustTransfer([known, known])).toBe(false);
    expect(mustTransfer([known, undefined])).toBe(true);
    expect(mustTransfer([undefined, low])).toBe(true);
    expect(mustTransfer([known, low])).toBe(true);
  });

  it('is cut into parts that fit, none without a register, and all of it is in one of them', () => {
    const transferredState = ['a', 'b', 'c', 'd'].map((name, at) => ({
      name,
      accepted: accepted('1/n1/1', 'x'.repeat(at === 2 ? 5_000 : 100)),
    }));
    const names = (bytesMax: number) =>
      transferParts(transferredState, bytesMax).map((part) => part.map(({ name }) => name).join(''));
    expect(names(20_000)).toEqual(['abcd']);
    expect(names(1_000)).toEqual(['ab', 'c', 'd']);
    expect(names(1)).toEqual(['a', 'b', 'c', 'd']);
    expect(transferParts([], 1_000)).toEqual([]);
  });

  it('decides a register with the decision that one knows, or else with what was accepted at the highest ballot', () => {
    expect(transferred([high, known, low])).toBe(known.accepted);
    expect(transferred([low, undefined, high])).toBe(high.accepted);
    expect(transferred([undefined, state('3/n1/1')])).toBeNull();
  });
});

describe('a store that was not among the sealed ones', () => {
  const own = state('5/n1/1', accepted('5/n1/1', 'alice'));

  it('takes over what a member of the next epoch holds, and drops what it accepted itself', () => {
    const held = { accepted: accepted('1/n2/1', 'bob'), decided: false };
    expect(adopted(own, held)).toEqual({ promised: ballot('5/n1/1'), ...held });
    expect(adopted(own, undefined)).toEqual({ promised: ballot('5/n1/1'), accepted: null, decided: false });
    expect(adopted(UNTOUCHED, held)).toEqual({ promised: ballot('1/n2/1'), ...held });
  });

  it('keeps a decision that it knows, and changes nothing without need', () => {
    const decided = { ...own, decided: true };
    expect(adopted(decided, undefined)).toBe(decided);
    expect(adopted(own, { accepted: accepted('5/n1/1', 'alice'), decided: false })).toBe(own);
    expect(adopted(UNTOUCHED, undefined)).toBe(UNTOUCHED);
    expect(UNTOUCHED.promised).toEqual(NO_BALLOT);
  });
});

test('a store enters only a later epoch, and one that names it', () => {
  expect(mayEnter({ epoch: 3, storeId: 'of-n2' }, EPOCH)).toBe(true);
  expect(mayEnter({ epoch: -1, storeId: 'of-n2' }, EPOCH)).toBe(true);
  expect(mayEnter({ epoch: 4, storeId: 'of-n2' }, EPOCH)).toBe(false);
  expect(mayEnter({ epoch: 3, storeId: 'other' }, EPOCH)).toBe(false);
});

test('the peers of an epoch are the stores that it names, with what is known of them', () => {
  const known = { storeId: 'of-n2', incarnation: 7, session: 's', commits: 9, enrolled: false };
  const records = new Map([
    ['n2', known],
    ['n3', { ...known, storeId: 'lost' }],
    ['gone', known],
  ]);
  expect(Object.fromEntries(peersIn(EPOCH, 'n1', records))).toEqual({
    n2: { ...known, enrolled: true },
    n3: { storeId: 'of-n3', incarnation: 0, session: '', commits: 0, enrolled: true },
  });
});

test('a change of members leaves the home first, unless it goes or another one is wanted', () => {
  const membersAfter = (wanted: Partial<Parameters<typeof replicasAfter>[1]>) =>
    replicasAfter({ number: 1, replicas: [...REPLICAS].reverse() }, { remove: [], add: [], ...wanted }).map(
      ({ member }) => member,
    );
  expect(membersAfter({})).toEqual(['n3', 'n1', 'n2']);
  expect(membersAfter({ home: 'n2' })).toEqual(['n2', 'n1', 'n3']);
  expect(membersAfter({ remove: ['n3'] })).toEqual(['n1', 'n2']);
  expect(membersAfter({ add: [{ member: 'n0', storeId: 'x' }] })).toEqual(['n3', 'n0', 'n1', 'n2']);
  const replaced = replicasAfter(EPOCH, { remove: [], add: [{ member: 'n2', storeId: 'new' }] });
  expect(replaced.find(({ member }) => member === 'n2')?.storeId).toBe('new');
});

test('a store that a later epoch does not name is needed until more members vote there than disks may be lost', () => {
  const four = { number: 5, replicas: [...REPLICAS, { member: 'n4', storeId: 'of-n4' }] };
  expect(isOver({ epoch: 4, members: 5 }, four, 1)).toBe(false);
  expect(isOver({ epoch: 4, members: 5 }, four, 2)).toBe(true);
  // To end an epoch takes a majority that votes in it.
  expect(isOver({ epoch: 3, members: 5 }, four, 1)).toBe(true);
});
