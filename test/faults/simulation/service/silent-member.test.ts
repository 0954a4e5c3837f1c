import { afterEach, expect, test, vi } from 'vitest';
import { KnownPeers } from '../../../../src/node/cluster/known-peers.ts';
import { Weight } from '../../../../src/node/cluster/weight.ts';
import { QueueWeight } from '../../../../src/node/nats/queue-weight.ts';
import { sample } from '../../../support/long.ts';
import { explainService } from './command.ts';
import { simulateService } from './run.ts';
import {
  crashedMember,
  GETS_FEW,
  IS_GIVEN_BACK,
  NEEDS_MAJORITY,
  NOT_FOR_GONE,
  SILENCES,
  silentMember,
} from './silent-member.ts';

afterEach(() => void vi.restoreAllMocks());

const CASES = Object.entries(SILENCES).flatMap(([how, silence]) =>
  ['the home', 'its acting leader', 'another member'].map((who, place) => ({
    who,
    how,
    scene: silentMember(silence, place),
  })),
);

test.each(sample(CASES, 2))('if $who is $how, it gets few requests, and the others return to normal', async (one) => {
  expect([...explainService(await simulateService(1, { scene: one.scene }))]).toEqual([]);
});

const CRASHES = [0, 1, 2].flatMap((place) => [false, true].map((wasFrozen) => ({ place, wasFrozen })));

test.each(sample(CRASHES, 2))(
  'nobody keeps weight for crashed member $place (frozen first: $wasFrozen)',
  async (one) => {
    const scene = crashedMember(one.place, one.wasFrozen);
    expect([...explainService(await simulateService(1, { scene }))]).toEqual([]);
  },
);

const { answering } = KnownPeers.prototype;
const { suspect } = Weight.prototype;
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
      vi.spyOn(KnownPeers.prototype, 'answering').mockImplementation(function (this: KnownPeers, withinMs) {
        const [really, all] = [answering.call(this, withinMs), this.staying()];
        return really.length < all.length / 2 ? all.slice(0, all.length / 2) : really;
      }),
    property: NEEDS_MAJORITY,
  },
  {
    mistake: 'an acting leader that takes weight before a majority has answered',
    plant: () =>
      vi.spyOn(Weight.prototype, 'suspect').mockImplementation(function (this: Weight, member) {
        suspect.call(this, member);
        for (const other of ['n3', 'n4']) this.noteAnswer(other);
      }),
    property: NEEDS_MAJORITY,
    scene: silentMember(SILENCES['cut off'], 1),
  },
  {
    mistake: 'members that take weight for a peer that is gone',
    plant: () => vi.spyOn(Weight.prototype, 'noteGone').mockReturnValue(),
    property: NOT_FOR_GONE,
    scene: crashedMember(2, false),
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

test.each(sample(CONTROLS, 1))('the checker finds $mistake', async ({ plant, property, scene }) => {
  plant();
  const { violations } = await simulateService(1, { scene: scene ?? silentMember(SILENCES['cut off'], 2) });
  expect(violations.map((violation) => violation.property)).toContain(property);
});
