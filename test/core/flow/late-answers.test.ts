import { expect, test } from 'vitest';
import { LateAnswers } from '../../../src/core/flow/late-answers.ts';
import { ManualClock } from '../../support/member/manual-clock.ts';

test('a large answer that is late allows phases twice its time, and a small one changes nothing', () => {
  const late = new LateAnswers(new ManualClock());
  late.note(100, 2_000);
  expect(late.phaseMs).toBe(0);
  late.note(30_000, 1_000);
  expect(late.phaseMs).toBe(2_000);
});

test('it still listens for a large answer while the phases of ten seconds time out behind it', () => {
  const late = new LateAnswers(new ManualClock());
  const stopped: number[] = [];
  const timeOut = (phase: number) => late.listenOn(() => stopped.push(phase));
  for (let phase = 0; phase < 100; phase += 1) timeOut(phase);
  expect(stopped).toEqual([]);
  for (let phase = 100; phase < 130; phase += 1) timeOut(phase);
  expect(stopped).toEqual([0, 1]);
});
