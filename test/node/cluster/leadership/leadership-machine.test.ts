import { expect, test } from 'vitest';
import { createActor } from 'xstate';
import {
  type LeadershipEvent,
  type LeadershipState,
  leadershipMachine,
  TAKING_WRITES,
} from '../../../../src/node/cluster/leadership/leadership-machine.ts';

/** What the machine says of taking writes, as it hears events. */
function takes(isHome: boolean, events: readonly LeadershipEvent['type'][]): boolean[] {
  const told: boolean[] = [];
  const onEnter = (state: LeadershipState) => {
    if (TAKING_WRITES.has(state) !== (told.at(-1) ?? false)) told.push(TAKING_WRITES.has(state));
  };
  const actor = createActor(leadershipMachine, { input: { isHome, onEnter } }).start();
  for (const type of events) actor.send({ type });
  return told;
}

test('the home takes the writes whenever it serves, whatever it hears of others, until it leaves', () => {
  expect(takes(true, ['AHEAD_GONE', 'AHEAD_BACK'])).toEqual([]);
  expect(takes(true, ['SERVING', 'AHEAD_GONE', 'AHEAD_BACK'])).toEqual([true]);
  expect(takes(true, ['SERVING', 'LEAVING'])).toEqual([true, false]);
});

test('the home leaves the writes to others while it is cut off', () => {
  expect(takes(true, ['SERVING', 'CUT_OFF', 'AHEAD_GONE', 'NEEDED'])).toEqual([true, false, true]);
  expect(takes(true, ['SERVING', 'CUT_OFF', 'LEAVING', 'NEEDED'])).toEqual([true, false]);
});

test('another member takes them while nobody ahead of it does, and hears it once each time', () => {
  expect(takes(false, ['SERVING', 'AHEAD_BACK', 'AHEAD_GONE', 'AHEAD_GONE'])).toEqual([true]);
  expect(takes(false, ['SERVING', 'AHEAD_GONE', 'AHEAD_BACK', 'AHEAD_BACK', 'AHEAD_GONE'])).toEqual([
    true,
    false,
    true,
  ]);
});

test('a member that hands the writes over keeps them until another one takes them', () => {
  expect(takes(true, ['SERVING', 'WRITES_TAKEN', 'HAND_OVER', 'CUT_OFF'])).toEqual([true]);
  expect(takes(false, ['SERVING', 'AHEAD_GONE', 'HAND_OVER', 'WRITES_TAKEN', 'AHEAD_GONE'])).toEqual([true, false]);
});

test('a member that does not serve yet, or has left, never takes them', () => {
  expect(takes(false, ['AHEAD_GONE'])).toEqual([]);
  expect(takes(false, ['LEAVING', 'SERVING', 'AHEAD_GONE'])).toEqual([]);
  expect(takes(false, ['SERVING', 'AHEAD_GONE', 'LEAVING', 'AHEAD_GONE'])).toEqual([true, false]);
});
