import { afterEach, assert, expect, test, vi } from 'vitest';
import { LossDetector } from '../../../../../src/client/decisions/loss-detector.ts';
import { Readiness } from '../../../../../src/node/readiness.ts';
import { Announcer } from '../../../../../src/node/roles/announcer/announcer.ts';
import { Sequencer } from '../../../../../src/node/roles/announcer/sequencer.ts';
import { sample } from '../../../../support/long.ts';
import { explainService } from '../command.ts';
import { ENDS, IS_WATCHED } from './operation-checker.ts';
import { IS_ANNOUNCED, quietRun, quietRuns } from './quiet-runs.ts';
import { diskFaults, linkFaults, messageFaults, reconnectBesideCut, reset } from './single-faults.ts';

/* A sample of `npm run simulate -- --one-fault`. */

afterEach(() => void vi.restoreAllMocks());

test('regions announce each decision once without a fault, and a lost pass holds up no write', async () => {
  const names: string[] = [];
  for await (const run of quietRuns(1, true, /pass is lost/)) {
    expect([...explainService(run)]).toEqual([]);
    if (names.push(run.name) === 2) break;
  }
  expect(names).toEqual(['nothing fails in steady traffic', 'pass is lost in steady traffic']);
});

const CONTROLS = [
  {
    fault: diskFaults('n2', 'load')[0],
    mistake: 'a member that always says it can serve',
    plant: () => vi.spyOn(Readiness.prototype, 'canServe', 'get').mockReturnValue(true),
    property: ENDS,
  },
  {
    fault: diskFaults('n3', 'enter')[0],
    seed: 2,
    occasion: 'while the home changes' as const,
    mistake: 'a member that waits for an answer from a later epoch',
    plant: () => vi.spyOn(Readiness.prototype, 'isStranded', 'get').mockReturnValue(false),
    property: ENDS,
  },
  {
    fault: diskFaults('n3', 'savePeer')[0],
    seed: 2,
    occasion: 'while the home changes' as const,
    mistake: 'a member that keeps its subscriptions while it cannot join',
    plant: () => vi.spyOn(Readiness.prototype, 'watchWhileJoining').mockReturnValue(),
    property: ENDS,
  },
  {
    fault: linkFaults('n1')[1],
    mistake: 'a member that does not announce what it finds',
    plant: () => vi.spyOn(Announcer.prototype, 'onFound').mockReturnValue(),
    property: IS_WATCHED,
  },
  {
    fault: linkFaults('n2')[2],
    mistake: 'a member that never suspects a loss',
    plant: () => vi.spyOn(Sequencer.prototype, 'suspectLoss').mockReturnValue(),
    property: IS_WATCHED,
  },
  {
    fault: messageFaults('decided')[0],
    mistake: 'a watch that ignores the stamps',
    plant: () => vi.spyOn(LossDetector.prototype, 'lostForMs').mockReturnValue(undefined),
    property: IS_WATCHED,
  },
  {
    fault: messageFaults('decided')[0],
    occasion: 'while the home changes' as const,
    hasRegions: false,
    mistake: 'a new home that trusts the last announcements of the old one',
    plant: () => vi.spyOn(Announcer.prototype, 'onTakeOver').mockReturnValue(),
    property: IS_WATCHED,
  },
  {
    fault: reset('n1'),
    // Few seeds have an announcement on its way at the reset.
    seed: 96,
    mistake: 'a fast proposer that trusts what it sent before a reconnect',
    plant: () => vi.spyOn(Announcer.prototype, 'onReconnect').mockReturnValue(),
    property: IS_ANNOUNCED,
  },
  {
    fault: reconnectBesideCut(),
    mistake: 'a home that trusts the last announcements of its acting leaders after a reconnect',
    plant: () => vi.spyOn(Announcer.prototype, 'onTakeOver').mockReturnValue(),
    property: IS_WATCHED,
  },
];

test.each(sample(CONTROLS, 2))('if $fault.name, the checker finds nothing but $mistake', async (control) => {
  const { fault, occasion, seed = 1, hasRegions = true, plant, property } = control;
  assert(fault !== undefined);
  expect([...explainService(await quietRun(seed, hasRegions, fault, occasion))]).toEqual([]);
  plant();
  const { violations } = await quietRun(seed, hasRegions, fault, occasion);
  expect(violations.map((violation) => violation.property)).toContain(property);
});
