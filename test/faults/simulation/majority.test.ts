import { describe, expect, it } from 'vitest';
import { sample } from '../../support/long.ts';
import { simulateMinority } from './minority.ts';
import { explain } from './report.ts';
import {
  changeWithOneFarBehind,
  clockSetBackDuringAChange,
  deathOfTheSource,
  drainAcrossAnEpoch,
  largeTransferOnASlowLink,
  manyUndecidedOnASlowLink,
  onlyDonorOnASlowLink,
  returnOnASlowLink,
  rivalsOnASlowLink,
  undecidedValuesOnASlowLink,
} from './scenarios/majority.ts';
import { play, type Scenario } from './scene.ts';

describe('a majority that is up serves', () => {
  it.each([
    ['when the member that one of them copies from dies', deathOfTheSource, 3],
    ['when the only member of the next epoch has a slow link', onlyDonorOnASlowLink, 3],
    ['when the home is asked to leave during a change of members', drainAcrossAnEpoch, 3],
    ['when one of them has to copy over a slow link', returnOnASlowLink, 3],
    ['when the members change while one of five is far behind', changeWithOneFarBehind, 5],
    ['when large undecided values have to cross a slow link', undecidedValuesOnASlowLink, 3],
    ['when a large state transfer has to cross a slow link', largeTransferOnASlowLink, 3],
    ['when the clock of the member that ends an epoch is set back', clockSetBackDuringAChange, 3],
  ])('%s', async (_, scenario, members) => {
    expect([...explain(await play(scenario, { members }))]).toEqual([]);
  });

  it.each([
    [['n3', 'n4'], 30_000],
    [['n4', 'n5'], 30_000],
    [['n3'], 64_000],
    [['n3', 'n4'], 8_000],
  ])('when all must finish the votes of %j on many values of %i bytes, over a slow link', async (holders, bytes) => {
    const run = await play(manyUndecidedOnASlowLink(holders, bytes), { members: 5, seed: 2, jitterMs: 2 });
    expect([...explain(run)]).toEqual([]);
  });

  it.each([...sample([1, 2, 3, 4, 5, 6], 2), 1552, 87_638, 88_079, 356_279, 373_596, 678_656])(
    'while the others keep failing, seed %i',
    async (seed) => {
      const run = await simulateMinority(seed);
      expect([...explain(run)]).toEqual([]);
      expect(run.calls.filter(({ client, outcome }) => client === 'judge' && outcome === 'won').length).toBeGreaterThan(
        1,
      );
    },
  );
});

it('members that end an epoch over one slow link leave it to the one that is furthest', async () => {
  let epochs: number[] = [];
  const change: Scenario = async (scene) => {
    await rivalsOnASlowLink(scene);
    // If none gave way, they would need 14 times as long as the link.
    await scene.pass(8 * 4_800);
    epochs = ['n3', 'n4', 'n5'].map((member) => scene.host(member).disk.epoch);
  };
  expect([...explain(await play(change, { members: 5 }))]).toEqual([]);
  expect(epochs).toEqual([1, 1, 1]);
});

it('no epoch is chosen on too few seals, whichever the coordinator picks', async () => {
  let epochs: number[] = [];
  const change: Scenario = async (scene) => {
    await scene.start();
    scene.change('n1', {});
    await scene.pass(1_000);
    epochs = scene.world.hosts.map(({ disk }) => disk.epoch);
  };
  await play(change, {}, { rules: { bestSeals: (seals) => seals.slice(0, 1) } });
  expect(epochs).toEqual([0, 0, 0]);
});

it('a mark moves while the member that takes the writes has a disk too slow for that', async () => {
  let movedMs = 0;
  const slowHome: Scenario = async (scene) => {
    const markMs = () => scene.world.rulesChecker.markOf('pay') ?? Number.NaN;
    await scene.start();
    scene.host('n1').disk.commitDelayMs = 1_000;
    for (let at = 0; at < 100; at += 1) {
      if (at === 10) void scene.beginRetire('n2', { kind: 'keep', name: 'pay', keepMs: 1_000 });
      if (at === 20) movedMs = -markMs();
      // These rules take each entry of the log before n1 can.
      if (at % 3 === 2) void scene.beginRetire('n2', `gone.${at}`);
      await scene.pass(200);
    }
    movedMs += markMs();
  };
  expect([...explain(await play(slowHome))]).toEqual([]);
  expect(movedMs).toBeGreaterThan(10_000);
});
