import { expect, test } from 'vitest';
import { tableOf } from '../../src/cli/commands/status.ts';
import { reportOf } from '../../src/cli/status/report.ts';
import type { PeerStatus, ServiceStatus } from '../../src/common/contract/status.ts';

const MEMBERS = ['n1', 'n2', 'n3'];

function answer(member: string, given: Partial<ServiceStatus> = {}): ServiceStatus {
  const peers = MEMBERS.filter((peer) => peer !== member).map((peer) => heard(peer, 200));
  return {
    prefix: 'register',
    clash: null,
    behindMs: 0,
    savingMs: 0,
    learners: [],
    cluster: 'stele',
    member,
    members: MEMBERS,
    epoch: 0,
    state: 'serving',
    takesWrites: member === 'n1',
    incarnation: 2,
    storeId: `store-of-${member}`,
    registers: 100,
    commits: 50,
    pending: 0,
    settings: {},
    peers,
    ...given,
  };
}

function heard(member: string, silentMs: number): PeerStatus {
  return { member, up: silentMs < 3_500, incarnation: 7, silentMs };
}

test('three that serve: a quorum, each with its lag behind the fullest', () => {
  const report = reportOf([
    answer('n1'),
    answer('n2', { registers: 90, behindMs: null }),
    answer('n3', { pending: 4 }),
  ]);
  expect(report).toMatchObject({ cluster: 'stele', quorum: true, serving: 3 });
  expect(report.members.map(({ lag }) => lag)).toEqual([0, 10, 0]);
  expect(tableOf(report).split('\n').at(-1)).toBe('quorum: yes, 3 of 3 members up');
});

test('a damaged store is to be replaced only beside a member with an undamaged one', () => {
  const damaged = (member: string) => answer(member, { storeDamaged: true });
  const adviceOf = (...answers: ServiceStatus[]) => reportOf(answers).warnings?.[0];
  expect(adviceOf(damaged('n1'), damaged('n2'), answer('n3'))).toContain('Replace it');
  const learner = answer('n4', { epoch: -1 });
  for (const others of [[], [damaged('n2'), damaged('n3')], [learner]]) {
    expect(adviceOf(damaged('n1'), ...others)).toContain('replace nothing, and keep every directory');
  }
});

test('members whose disks hang are not ready, and make no quorum', () => {
  const hung = { savingMs: 42_000, notReady: ['disk'] };
  const report = reportOf([answer('n1'), answer('n2', hung), answer('n3', hung)]);
  expect(report).toMatchObject({ quorum: false, serving: 1 });
  expect(report.members.map(({ notReady }) => notReady)).toEqual([undefined, ['disk'], ['disk']]);
});

test('a member that holds all decisions has no lag, though others also hold registers that were never decided', () => {
  const report = reportOf([
    answer('n1'),
    answer('n2', { registers: 90 }),
    answer('n3', { registers: 90, behindMs: 9_000 }),
  ]);
  expect(report.members.map(({ lag }) => lag)).toEqual([0, 0, 10]);
});

test('a member that does not answer is down, as the one that heard it last tells', () => {
  const peers = (silentMs: number) => [heard('n2', 100), heard('n3', silentMs)];
  const report = reportOf([answer('n1', { peers: peers(14_200) }), answer('n2', { peers: peers(15_000) })]);
  expect(report.quorum).toBe(true);
  expect(report.members[2]).toEqual({
    member: 'n3',
    state: 'down',
    version: null,
    incarnation: 7,
    registers: null,
    lag: null,
    pending: null,
    takesWrites: null,
    oneRoundTrip: null,
    note: 'last heard by n1 14 s ago: it is down, or has lost NATS',
  });
  expect(tableOf(report)).toContain(
    'n1      serving            2        100    0        0  -        takes the writes; does not hear n3',
  );
});

test('one of three is no quorum, and the last line says how many are needed', () => {
  const never = { member: 'n3', up: false, incarnation: null, silentMs: null };
  const report = reportOf([answer('n1', { peers: [heard('n2', 60_000), never] })]);
  expect(report).toMatchObject({ quorum: false, serving: 1 });
  expect(report.members[1]?.note).toContain('last heard by n1 60 s ago');
  expect(report.members[2]?.note).toContain('not heard by any member');
  const [quorum, runbook] = tableOf(report).split('\n').slice(-2);
  expect(quorum).toMatch(/^quorum: no, 1 of 3 members up, and 2 are needed/);
  expect(runbook).toBe('See docs/RUNBOOK.md#no-quorum');
});

test('a member that takes the writes in place of the home says so', () => {
  const report = reportOf([answer('n2', { takesWrites: true, peers: [heard('n1', 9_000), heard('n3', 100)] })]);
  expect(report.members[1]?.note).toContain('takes the writes for n1, the home');
});

test('scripts find who takes the writes in fields, and the note keeps its text', () => {
  const actingLeader = answer('n2', { takesWrites: true, oneRoundTrip: false, peers: [heard('n1', 9_000)] });
  const report = reportOf([answer('n1', { oneRoundTrip: true }), actingLeader, answer('n3')]);
  expect(report.members).toMatchObject([
    { note: 'takes the writes, in one round trip', takesWrites: true, oneRoundTrip: true },
    {
      note: 'takes the writes for n1, the home, in two round trips; does not hear n1',
      takesWrites: true,
      oneRoundTrip: false,
    },
    { note: '', takesWrites: false, oneRoundTrip: null },
  ]);
});

test('members that answer and do not serve make no quorum', () => {
  const report = reportOf([answer('n1'), answer('n2', { state: 'joining' }), answer('n3', { state: 'draining' })]);
  expect(report).toMatchObject({ quorum: false, serving: 1 });
});

test('two processes under one name are both shown, and count once', () => {
  const report = reportOf([answer('n1'), answer('n1', { storeId: 'another' })]);
  expect(report.members.map(({ member }) => member)).toEqual(['n1', 'n1', 'n2', 'n3']);
  expect(report).toMatchObject({ quorum: false, serving: 1 });
  expect(tableOf(report)).toContain('quorum: no, 1 of 3 members up');
});

test('a learner and a removed member have a line, and do not count', () => {
  const members = ['n1', 'n2'];
  const report = reportOf([
    ...members.map((member) => answer(member, { members, epoch: 4, peers: [] })),
    answer('n3', { epoch: 3 }),
    answer('n4', { members, epoch: -1, state: 'joining', registers: 40 }),
  ]);
  expect(report).toMatchObject({ epoch: 4, size: 2, serving: 2, quorum: true });
  expect(report.members.map(({ note }) => note)).toEqual([
    'takes the writes',
    '',
    'still in epoch 3 of 4',
    'learns, and has no vote',
  ]);
  expect(tableOf(report)).toContain('quorum: yes, 2 of 2 members up');
});

test('observers answer reads, and however many there are, they make no quorum', () => {
  const observers = ['o1', 'o2'].map((member) => answer(member, { epoch: -1, takesWrites: false, peers: [] }));
  const report = reportOf(observers);
  expect(report).toMatchObject({ size: 3, serving: 0, quorum: false });
  expect(report.members.map(({ note }) => note).at(-1)).toBe('observes: answers reads, and never votes');
});

/** The answer of a member in a region, which measured these round trips to its two peers. */
function regional(member: string, region: string, roundTripsMs: readonly number[], given: Partial<ServiceStatus> = {}) {
  const peers = answer(member).peers.map((peer, index) => ({ ...peer, roundTripMs: roundTripsMs[index] ?? 0 }));
  return answer(member, { region, peers, ...given });
}

test("members in several regions get a table of regions, round trips and who takes a region's writes", () => {
  const cutOff = [
    { ...heard('n1', 9_000), roundTripMs: 140 },
    { ...heard('n2', 100), roundTripMs: 80 },
  ];
  const report = reportOf([
    regional('n1', 'east', [61.4, 140]),
    regional('n2', 'west', [60.6, 80], { takesRegionWrites: true }),
    answer('n3', { region: 'north', peers: cutOff }),
  ]);
  expect(report.regions).toEqual(['east', 'north', 'west']);
  const roundTripsMs = { n1: 60.6, n3: 80 };
  expect(report.members[1]).toMatchObject({ region: 'west', takesRegionWrites: true, roundTripsMs, note: '' });
  expect(tableOf(report).split('\n').slice(6)).toEqual([
    '',
    'member  region  to n1  to n2   to n3  writes',
    'n1      east        -  61 ms  140 ms  is in charge',
    "n2      west    61 ms      -   80 ms  takes its region's",
    'n3      north       -  80 ms       -  -',
    '',
    'quorum: yes, 3 of 3 members up',
  ]);
});

test('the text does not mention regions while the members are in one, wherever an observer is', () => {
  const observer = answer('o1', { epoch: -1, peers: [] });
  const report = reportOf([...MEMBERS.map((id) => regional(id, 'east', [1, 1])), { ...observer, region: 'west' }]);
  expect(tableOf(report)).toBe(tableOf(reportOf([...MEMBERS.map((id) => answer(id)), observer])));
  expect(report.members.map(({ region }) => region)).toEqual(['east', 'east', 'east', 'west']);
});

test('a member that takes the writes behind a leaf node is shown, though the server of the others has no name', () => {
  const [hub, edge] = [[answer('n1'), answer('n2')], answer('n3', { region: 'edge' })];
  expect(tableOf(reportOf([...hub, edge]))).not.toContain('region');
  expect(tableOf(reportOf([...hub, { ...edge, takesRegionWrites: true }]))).toContain(
    "n2      -       -\nn3      edge    takes its region's",
  );
});

const changed = (peers: readonly PeerStatus[], change: Partial<PeerStatus>) =>
  peers.map((peer) => ({ ...peer, ...change }));
/** The answer of a member that hears nobody, or that hears the others and gets no answers. */
const deaf = (member: string) => answer(member, { peers: changed(answer(member).peers, { up: false }) });
const unanswered = (member: string) => answer(member, { peers: changed(answer(member).peers, { oneWay: true }) });

test('members that hear in one direction only make no quorum, even if they are too old to know that', () => {
  const hearsN1 = (member: string, other: string) => answer(member, { peers: [heard('n1', 100), heard(other, 9_000)] });
  const report = reportOf([deaf('n1'), hearsN1('n2', 'n3'), hearsN1('n3', 'n2')]);
  expect(report).toMatchObject({ quorum: false, serving: 3 });
  expect(tableOf(report)).toContain('quorum: no, 3 of 3 members up, but 2 must hear each other');
  expect(reportOf(MEMBERS.map(unanswered)).quorum).toBe(false);
});

test('a member that is cut off gets a warning, and the others keep their quorum', () => {
  for (const n3 of [deaf('n3'), unanswered('n3')]) {
    const report = reportOf([answer('n1'), answer('n2'), n3]);
    expect(report).toMatchObject({ quorum: true, warnings: [expect.stringMatching(/^n3 is up, but cut off/)] });
  }
});

test('one member that exchanges messages with a majority is a quorum, though those do not hear each other', () => {
  const members = ['n1', 'n2', 'n3', 'n4', 'n5'];
  const hearing = (member: string, ...others: string[]) => {
    const peers = members.filter((id) => id !== member).map((id) => heard(id, others.includes(id) ? 100 : 9_000));
    return answer(member, { members, peers });
  };
  expect(reportOf([hearing('n1', 'n2', 'n3'), hearing('n2', 'n1'), hearing('n3', 'n1')]).quorum).toBe(true);
  expect(reportOf([hearing('n1', 'n2', 'n3'), hearing('n2', 'n1'), hearing('n3')]).quorum).toBe(false);
});
