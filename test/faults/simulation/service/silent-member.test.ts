import { afterEach, expect, test, vi } from 'vitest';
import { KnownPeers } from '../../../../src/members/known-peers.ts';
import { QueueWeight } from '../../../../src/nats/queue-weight.ts';
import { sample } from '../../../support/long.ts';
import { explainService } from './command.ts';
import { simulateService } from './run.ts';
import { GETS_FEW, IS_GIVEN_BACK, NEEDS_MAJORITY, SILENCES, silentMember } from './silent-member.ts';

afterEach(() => void vi.restoreAllMocks());

const CASES = Object.entries(SILENCES).flatMap(([how, silence]) =>
  ['the home', 'its stand-in', 'another member'].map((who, place) => ({
    who,
    how,
    scene: silentMember(silence, place),
  })),
);

test.each(sample(CASES, 2))('if $who is $how, it gets few requests, and the others return to normal', async (one) => {
  expect([...explainService(await simulateService(1, { scene: one.scene }))]).toEqual([]);
});

const { countAnswering } = KnownPeers.prototype;
const { set } = QueueWeight.prototype;

const CONTROLS = [
  {
    mistake: 'members that take no weight',
    plant: () => vi.spyOn(QueueWeight.prototype, 'set').mockReturnValue(),
    property: GETS_FEW,
  },
  {
    mistake: 'a member that takes weight without a majority',
    plant: () =>
      vi.spyOn(KnownPeers.prototype, 'countAnswering').mockImplementation(function (this: KnownPeers, withinMs) {
        return Math.max(this.count(() => true) / 2, countAnswering.call(this, withinMs));
      }),
    property: NEEDS_MAJORITY,
  },
  {
    mistake: 'members that keep their weight',
    plant: () =>
      vi.spyOn(QueueWeight.prototype, 'set').mockImplementation(function (this: QueueWeight, isWanted) {
        if (isWanted) set.call(this, true);
      }),
    property: IS_GIVEN_BACK,
  },
];

test.each(sample(CONTROLS, 1))('the judge finds $mistake', async ({ plant, property }) => {
  plant();
  const { violations } = await simulateService(1, { scene: silentMember(SILENCES['cut off'], 2) });
  expect(violations.map((violation) => violation.property)).toContain(property);
});
