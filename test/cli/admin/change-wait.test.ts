import { expect, test } from 'vitest';
import { ChangeWait } from '../../../src/cli/admin/change/change-wait.ts';
import { requireSense } from '../../../src/cli/admin/change/checks.ts';
import type { Present, PresentLearner, Voter } from '../../../src/cli/admin/cluster/present.ts';

const TIMEOUT_MS = 10_000;
const FAR_BEHIND = { registers: 100, behindMs: null };

function present(voters: readonly Partial<Voter>[], learner?: Partial<PresentLearner>): Present {
  const complete = { registers: 1_000, behindMs: 0 };
  const members = voters.map((changed, at): Voter => {
    const member = `n${at + 1}`;
    return { member, storeId: member, state: 'serving', takesWrites: false, savingMs: 0, ...complete, ...changed };
  });
  const learners = learner ? [{ member: 'n3', storeId: 'new', observes: false, ...complete, ...learner }] : [];
  return { cluster: 'c', epoch: 0, members, learners };
}

const withLearner = (registers: number) => present([{}, {}, {}], { registers, behindMs: null });

test('a learner that copies nothing ends the change at the deadline', () => {
  const changeWait = new ChangeWait('replace', 'n3', TIMEOUT_MS, 0);
  expect(changeWait.awaited(withLearner(0), 0)).toBe('n3 has copied 0 % of the registers');
  expect(() => changeWait.awaited(withLearner(0), TIMEOUT_MS)).toThrow(/has 0 of 1000 registers.*Nothing was changed/);
});

test('a learner that gets closer may take longer than the timeout', () => {
  const changeWait = new ChangeWait('replace', 'n3', TIMEOUT_MS, 0);
  for (const tenths of [0, 1, 2, 3]) {
    expect(changeWait.awaited(withLearner(100 * tenths), tenths * TIMEOUT_MS)).toContain(`${10 * tenths} %`);
  }
  expect(changeWait.awaited(present([{}, {}, {}], {}), 4 * TIMEOUT_MS)).toBeUndefined();
});

test('a learner that copies more slowly than clients write ends the change', () => {
  const changeWait = new ChangeWait('replace', 'n3', TIMEOUT_MS, 0);
  changeWait.awaited(withLearner(0), 0);
  const later = present([{ registers: 2_000 }, {}, {}], { registers: 500, behindMs: null });
  expect(() => changeWait.awaited(later, TIMEOUT_MS)).toThrow('got no closer in 10 s');
});

test('a learner that stops answering while the members compare ends the change', () => {
  const changeWait = new ChangeWait('replace', 'n3', TIMEOUT_MS, 0);
  expect(changeWait.awaited(present([{}, FAR_BEHIND, {}], {}), 0)).toContain('n2 compares');
  expect(() => changeWait.awaited(present([{}, {}, {}]), TIMEOUT_MS)).toThrow('no longer answers');
});

test('a change that would wait for a damaged journal is refused at the deadline, before writes pause', () => {
  const comparing = { behindMs: null };
  const awaitedWith = (third: Partial<Voter>) => {
    const [changeWait, now] = [
      new ChangeWait('remove', 'n1', TIMEOUT_MS, 0),
      present([{ state: 'down' }, comparing, third]),
    ];
    changeWait.awaited(now, 0);
    return changeWait.awaited(now, TIMEOUT_MS);
  };
  expect(awaitedWith({})).toBeUndefined();
  expect(() => awaitedWith({ storeDamaged: true })).toThrow('Nothing was changed');
});

test('a member that is far behind delays only a change that needs it', () => {
  const lagging = present([{}, {}, FAR_BEHIND]);
  expect(new ChangeWait('home', 'n2', TIMEOUT_MS, 0).awaited(lagging, 0)).toBeUndefined();
  expect(new ChangeWait('remove', 'n3', TIMEOUT_MS, 0).awaited(lagging, 0)).toBeUndefined();
  const needed = present([{ state: 'down' }, {}, FAR_BEHIND]);
  const changeWait = new ChangeWait('home', 'n2', TIMEOUT_MS, 0);
  expect(changeWait.awaited(needed, 0)).toContain('n3 compares');
  expect(() => changeWait.awaited(needed, TIMEOUT_MS)).toThrow(/needs n3.*Nothing was changed/);
});

test('members that cannot compare with a stuck one remove it at the deadline', () => {
  const stuck = present([{ behindMs: null }, { behindMs: null }, FAR_BEHIND]);
  const changeWait = new ChangeWait('remove', 'n3', TIMEOUT_MS, 0);
  expect(changeWait.awaited(stuck, 0)).toContain('compare');
  expect(changeWait.awaited(stuck, TIMEOUT_MS)).toBeUndefined();
});

test('a replacement is refused while too few of the other members are up', () => {
  expect(() => requireSense('replace', 'n3', present([{}, { state: 'down' }, {}], {}))).toThrow('Start n2 first');
});

test('a learner that hears no member is never ready, however many registers it has', () => {
  const changeWait = new ChangeWait('replace', 'n3', TIMEOUT_MS, 0);
  const cutOff = present([{}, {}, {}], { behindMs: null, isCutOff: true });
  expect(changeWait.awaited(cutOff, 0)).toBe('waits for n3 to hear a member');
  expect(() => changeWait.awaited(cutOff, TIMEOUT_MS)).toThrow(/hears none of the members.*Nothing was changed/);
});
