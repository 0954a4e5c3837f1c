import { expect, test } from 'vitest';
import {
  admit,
  foreignTo,
  type Heartbeat,
  hasFallenSilent,
  introduce,
  isOfEpoch,
  type KnownCluster,
  mayServe,
  mayVote,
  mustExit,
} from '../../src/protocol/membership.ts';
import { processOf } from '../support/member/process.ts';

const MEMBERS = ['n1', 'n2', 'n3'];
const storeOf = (member: string, enrolled = true) => ({ member, storeId: `disk-of-${member}`, enrolled });
const KNOWN: KnownCluster = {
  cluster: 'c',
  members: MEMBERS,
  epoch: 0,
  own: storeOf('n1'),
  peers: [storeOf('n2'), storeOf('n3')],
};
const HEARTBEAT: Heartbeat = { credentials: processOf('n2'), members: MEMBERS, enrolled: true, remembers: [] };

test('a process of another epoch is of this cluster if the two know one store in common', () => {
  const credentials = processOf('n4', { epoch: 1 });
  const heartbeat = { ...HEARTBEAT, credentials, members: ['n3', 'n4'] };
  expect(foreignTo(KNOWN, { ...heartbeat, remembers: [storeOf('n3')] })).toBeUndefined();
  expect(foreignTo(KNOWN, { ...heartbeat, remembers: [{ ...storeOf('n3'), storeId: 'other' }] })).toBe('other-stores');
});

test('only a peer that was met, under its name and on its store, may know this member by another store', () => {
  const remembers = [{ ...storeOf('n1', false), storeId: 'other' }];
  expect(foreignTo(KNOWN, { ...HEARTBEAT, remembers })).toBeUndefined();
  const known = { ...KNOWN, peers: [{ ...storeOf('n2'), member: 'n3' }] };
  expect(foreignTo(known, { ...HEARTBEAT, remembers })).toBe('other-stores');
});

test('a store is not enrolled by saying heartbeat again', () => {
  const record = { ...processOf('n2'), enrolled: false };
  expect(admit(KNOWN, record, { ...HEARTBEAT, enrolled: false })).toEqual({ admitted: true, record });
});

test('a member that restarts without a further commit is no old copy', () => {
  const record = { ...processOf('n2', { incarnation: 2, session: 'earlier' }), enrolled: true };
  expect(admit(KNOWN, record, HEARTBEAT).admitted).toBe(true);
});

test('a member that is only introduced has no process that could be trusted', () => {
  const record = { storeId: 'disk-of-n3', incarnation: 0, session: '', commits: 0, enrolled: true };
  expect(introduce(undefined, storeOf('n3'))).toEqual(record);
});

test('what a process says counts in its own epoch only', () => {
  expect([1, 2, 3].map((epoch) => isOfEpoch(2, { epoch }))).toEqual([false, true, false]);
});

test('a member votes once it is both enrolled and admitted', () => {
  expect([mayVote(true, true), mayVote(true, false), mayVote(false, true)]).toEqual([true, false, false]);
});

test('beside another cluster a member serves nothing, and a joining one exits unless its own serves there too', () => {
  expect([false, true].map(mayServe)).toEqual([true, false]);
  expect([mustExit(true, false), mustExit(true, true), mustExit(false, false)]).toEqual([true, false, false]);
});

test('a process counts as gone once it has been silent for the whole limit', () => {
  expect([99, 100].map((silentMs) => hasFallenSilent(silentMs, 100))).toEqual([false, true]);
});
