import { expect, test, vi } from 'vitest';
import { createActor } from 'xstate';
import { fromStep, type Step } from '../../../../src/node/cluster/change/step.ts';
import { contextOf } from '../../../support/member/context.ts';

test('a step says what it waits for, until it is cancelled', () => {
  const { context } = contextOf({ self: 'n1', members: ['n1'] });
  const waitsFor = vi.fn();
  const steps: Step[] = [];
  const endless = fromStep((_, step) => new Promise(() => steps.push(step)));
  const actor = createActor(endless, { input: { member: context, waitLog: { waitsFor } } }).start();
  steps[0]?.waitsFor('waits for n2');
  actor.stop();
  steps[0]?.waitsFor('waits for n3');
  expect(waitsFor.mock.calls).toEqual([['waits for n2']]);
});
