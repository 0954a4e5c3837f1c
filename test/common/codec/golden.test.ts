import { expect, test } from 'vitest';
import type { PeerMessage } from '../../../src/common/ports.ts';
import { NO_BALLOT } from '../../../src/protocol/ballot.ts';
import { type Block, blockOf } from '../../../src/store/journal/block.ts';
import { SCHEMA_VERSION } from '../../../src/store/sqlite/schema.ts';
import { accepted, change } from '../../store/world.ts';
import { decode, payloadOf, SENDER as sender } from './support.ts';

const ballot = { round: 0, member: 'n1', incarnation: 3 };
const later = { round: 7, member: 'n2', incarnation: 300 };
const proposal = { opId: 'op-1', value: new Uint8Array(Buffer.from('value')) };
const decision = { ballot: later, proposal };
const heartbeat = {
  credentials: { ...sender, commits: 2 ** 40 },
  members: ['n1', 'n2', 'n3'],
  enrolled: true,
  remembers: [{ member: 'n2', storeId: 'of-n2', enrolled: false }],
};

const MESSAGES: readonly PeerMessage[] = [
  {
    type: 'requests',
    sender,
    requests: [
      { type: 'prepare', name: 'a', ballot: later },
      { type: 'accept', name: 'b', ballot, proposal },
      { type: 'query', name: 'c' },
      { type: 'decide', name: 'd', decision },
    ],
  },
  {
    type: 'replies',
    sender,
    replies: [
      { type: 'promised', name: 'a', ballot: later, accepted: decision },
      { type: 'accepted', name: 'b', ballot },
      { type: 'rejected', name: 'c', ballot, promised: later },
      { type: 'decided', name: 'd', decision },
      { type: 'held', name: 'e', accepted: null },
    ],
  },
  {
    type: 'fast-accept',
    sender,
    fastAccept: { ballot, number: 5, writes: [{ name: 'a', proposal }], chosen: [3, 4] },
    awaited: ['n2'],
  },
  { type: 'fast-accepted', sender, fastAccepted: { number: 5, refusals: [{ type: 'decided', name: 'a', decision }] } },
  { type: 'probe', sender },
  { type: 'charge', sender, hasWriter: true },
  { type: 'heartbeat', sender, heartbeat },
  { type: 'welcome', sender, heartbeat },
  { type: 'refusal', sender, refusal: 'old-copy' },
  { type: 'seal', sender, epoch: 3 },
  { type: 'sealed', sender, follows: [{ storeId: 'of-n2', commit: 300, undecided: ['a', '_epoch.1'] }] },
  { type: 'moved', sender, epoch: { number: 3, replicas: [{ member: 'n1', storeId: 'of-n1' }] } },
  { type: 'presence', sender, heartbeat, stage: 'serving' },
];

/** Bytes as two lines of hex and text, so that a change can be read. */
function shown(title: string, bytes: Uint8Array): string {
  const buffer = Buffer.from(bytes);
  return `${title}\n  ${buffer.toString('hex')}\n  ${buffer.toString('latin1').replaceAll(/[^\x20-\x7e]/g, '.')}\n`;
}

test('messages in version 5, as members of 0.10.0 send them, are read, and differ in their first byte only', async () => {
  const inVersion5 = (message: PeerMessage) => Uint8Array.of(0xd5, ...payloadOf(message).subarray(1));
  const golden = MESSAGES.map((message) => shown(message.type, inVersion5(message))).join('\n');
  await expect(golden).toMatchFileSnapshot('../../compatibility/recorded/wire-5/messages.txt');
  for (const message of MESSAGES) {
    expect(payloadOf(message)[0]).toBe(0xd6);
    expect([decode(inVersion5(message)), decode(payloadOf(message))]).toEqual([message, message]);
  }
});

const ABOUT_FLOORS: readonly PeerMessage[] = [
  { type: 'raise', sender, ballot: NO_BALLOT },
  { type: 'raise', sender, ballot: later },
  { type: 'floor', sender, report: { floor: NO_BALLOT, commit: 0 } },
  { type: 'floor', sender, report: { floor: later, commit: 300 } },
  {
    type: 'fast-accept',
    sender,
    fastAccept: { ballot: later, number: 1, writes: [{ name: 'a', proposal }], chosen: [] },
    awaited: [],
  },
];

test('messages about floors are, to the byte, those of version 6', async () => {
  const golden = ABOUT_FLOORS.map((message) => shown(message.type, payloadOf(message))).join('\n');
  await expect(golden).toMatchFileSnapshot('../../compatibility/recorded/wire-6/messages.txt');
  for (const message of ABOUT_FLOORS) {
    expect(payloadOf(message)[0]).toBe(0xd6);
    expect(decode(payloadOf(message))).toEqual(message);
  }
});

const ABOUT_REGIONS: readonly PeerMessage[] = [
  { type: 'region', sender, report: { region: 'east', isLeader: true, isFastPath: false } },
  { type: 'region', sender, report: { region: null, isLeader: false, isFastPath: false } },
  { type: 'pass', sender, writes: [{ name: 'a', proposal }] },
  {
    type: 'fast-accept',
    sender,
    fastAccept: { ballot: { ...later, round: 0 }, number: 1, writes: [{ name: 'a', proposal }], chosen: [] },
    awaited: [],
    forwarders: ['n2', 'n3'],
  },
  { type: 'vote', sender, ballot: later, fastAccepted: { number: 1, refusals: [{ type: 'retired', name: 'a' }] } },
];

test('messages about regions are, to the byte, those of version 6', async () => {
  const golden = ABOUT_REGIONS.map((message) => shown(message.type, payloadOf(message))).join('\n');
  await expect(golden).toMatchFileSnapshot('../../compatibility/recorded/wire-6/regions.txt');
  for (const message of ABOUT_REGIONS) {
    expect(payloadOf(message)[0]).toBe(0xd6);
    expect(decode(payloadOf(message))).toEqual(message);
  }
});

test('a probe may end with the lag of the home', async () => {
  const probe = { type: 'probe', sender, homeLag: { tookMs: 300, othersMs: 2 } } as const;
  await expect(shown('probe', payloadOf(probe))).toMatchFileSnapshot(
    '../../compatibility/recorded/wire-6/home-lag.txt',
  );
  expect(decode(payloadOf(probe))).toEqual(probe);
});

test('a block is, to the byte, what stores of this version hold', async () => {
  const state = accepted('value', 'op-1', 7);
  const changes = [
    change('new', state),
    change('old', { ...state, accepted: null }, state),
    change('any', { ...accepted('other', 'op-2', 8), decided: true }, state),
  ];
  const written = ({ name }: { name: string }) => (name === 'any' ? { commit: 4, index: 2 } : undefined);
  const block: Block = blockOf({ commit: 2 ** 32, registers: 299 }, [{ member: 'n2', commits: 6 }], changes, written);
  await expect(shown('block', block.bytes)).toMatchFileSnapshot(
    `../../compatibility/recorded/schema-${SCHEMA_VERSION}/block.txt`,
  );
});
