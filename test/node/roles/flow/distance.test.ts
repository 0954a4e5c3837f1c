import { describe, expect, test } from 'vitest';
import { DEFAULT_SETTINGS } from '../../../../src/common/settings.ts';
import { DiskSpeed } from '../../../../src/node/roles/disk-speed.ts';
import { Distance } from '../../../../src/node/roles/flow/distance.ts';
import { timeoutsOf } from '../../../../src/node/roles/flow/timeouts.ts';
import { RULES } from '../../../../src/protocol/rules.ts';

/** The distance of members that answer in these times. */
function distanceOf(members: number, ...answersMs: number[]): Distance {
  const distance = new Distance(members, RULES.isFar);
  for (const [index, answerMs] of answersMs.entries()) distance.note(`n${index + 2}`, answerMs);
  return distance;
}

/** Returns the settings as they apply at a distance. */
function settingsAt(distance: Distance) {
  const { phaseMs, readGraceMs } = timeoutsOf(DEFAULT_SETTINGS, distance, { waitingMs: 0, speed: new DiskSpeed() });
  return { ...DEFAULT_SETTINGS, phaseTimeoutMs: phaseMs, readGraceMs };
}

describe('the next batch', () => {
  test('waits for the one under way where a majority is near, however far the others are', () => {
    for (const distance of [distanceOf(1), distanceOf(3), distanceOf(3, 0.4, 80), distanceOf(5, 0.4, 80, 0.3, 80)]) {
      expect(distance.nextBatchAfterMs(5)).toBeUndefined();
    }
  });

  test('leaves after a sixteenth of the way to a majority and back, and after a millisecond at least', () => {
    expect(distanceOf(3, 2.5, 80).nextBatchAfterMs(5)).toBe(1);
    expect(distanceOf(3, 80, 120).nextBatchAfterMs(5)).toBe(5);
    expect(distanceOf(5, 2, 40, 60, 80).nextBatchAfterMs(5)).toBe(2.5);
  });

  test('waits for the one under way where that takes long though the way is short: the members are busy', () => {
    expect(distanceOf(3, 2.5, 80).nextBatchAfterMs(10)).toBe(1);
    expect(distanceOf(3, 2.5, 80).nextBatchAfterMs(11)).toBeUndefined();
    expect(distanceOf(3, 80, 120).nextBatchAfterMs(210)).toBe(5);
    expect(distanceOf(3, 80, 120).nextBatchAfterMs(211)).toBeUndefined();
  });

  test('is not kept apart by members that are busy for minutes, and follows a way that has become longer', () => {
    const distance = distanceOf(3, 0.3, 0.3);
    const answer = (answerMs: number, times: number) => {
      for (let time = 0; time < times; time += 1) for (const member of ['n2', 'n3']) distance.note(member, answerMs);
    };
    answer(20, 240);
    expect(distance.nextBatchAfterMs(5)).toBeUndefined();
    answer(20, 2_000);
    expect(distance.nextBatchAfterMs(5)).toBe(1.25);
    answer(0.3, 1);
    expect(distance.nextBatchAfterMs(5)).toBeUndefined();
  });
});

test('what waits for answers keeps its setting, and waits longer where the members are far', () => {
  const { phaseTimeoutMs, readGraceMs } = DEFAULT_SETTINGS;
  expect(settingsAt(distanceOf(3, 30, 40))).toEqual({
    ...DEFAULT_SETTINGS,
    readGraceMs: 40,
  });
  const distance = distanceOf(3);
  expect(settingsAt(distance)).toEqual(DEFAULT_SETTINGS);
  for (const member of ['n2', 'n3']) distance.note(member, 150);
  expect(settingsAt(distance).phaseTimeoutMs).toBe(Math.max(phaseTimeoutMs, 1_200));
  expect(settingsAt(distance).readGraceMs).toBe(Math.max(readGraceMs, 150));
});

test('timeouts follow a longer way after three answers, and forget a member that no longer answers', () => {
  const distance = distanceOf(3, 2, 2);
  const after = (...answers: (readonly [string, number])[]) =>
    Array.from({ length: 3 }, () => {
      for (const [member, tookMs] of answers) distance.note(member, tookMs);
      return settingsAt(distance).phaseTimeoutMs;
    });
  expect(after(['n2', 2], ['n3', 300])).toEqual([400, 400, 900]);
  expect(after(['n2', 2], ['n2', 2])).toEqual([900, 900, 400]);
});

test('the time on the way to a far member is no work', () => {
  const distance = distanceOf(3, 0.5, 30);
  expect(['n2', 'n3'].map((member) => distance.workMs(100, member, 3))).toEqual([100, 10]);
});

test('an answer that a suspended process heard a minute later changes no timeout', () => {
  expect(settingsAt(distanceOf(3, 60_000, 60_000))).toEqual(DEFAULT_SETTINGS);
});

test('overlaps batches once the only near member is down, or has stopped answering', () => {
  const withNearMember = () => {
    const distance = new Distance(3, (roundTripMs) => roundTripMs >= 10);
    distance.note('near', 1);
    distance.note('far', 80);
    expect(distance.nextBatchAfterMs(80)).toBeUndefined();
    return distance;
  };
  const down = withNearMember();
  down.forget('near');
  expect(down.nextBatchAfterMs(80)).toBe(5);
  const deaf = withNearMember();
  for (let heartbeat = 0; heartbeat < 6; heartbeat += 1) deaf.note('far', 80);
  expect(deaf.nextBatchAfterMs(80)).toBe(5);
});
