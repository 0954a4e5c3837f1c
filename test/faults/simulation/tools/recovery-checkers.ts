import { whyIncomplete } from '../../../../src/cli/admin/recovery/coverage.ts';
import { lossOf } from '../../../../src/cli/admin/recovery/loss.ts';
import { type Copy, originsOf, verdictOnCopies } from '../../../../src/cli/admin/recovery/one-cluster.ts';
import { copyOfStore } from '../../../../src/cli/admin/recovery/rewrite.ts';
import { savedIn } from '../../../../src/cli/admin/recovery/saved-registers.ts';
import { decodePulled, encodePulled } from '../../../../src/common/formats/journal.ts';
import type { Store } from '../../../../src/common/ports.ts';
import { NO_EPOCH } from '../../../../src/protocol/epochs.ts';
import { isRetirementEntry } from '../../../../src/protocol/register.ts';
import { fillStore, type SavedRegister } from '../../../../src/store/restored-registers.ts';
import { copyOf, type Disk, emptyDisk } from '../disk.ts';
import { openUnchecked } from '../service/unchecked-store.ts';
import { VirtualProcess } from '../service/virtual-process.ts';
import type { OperatedCluster } from './operated-cluster.ts';

/* These checkers give `restore` and `members rewrite` any of the disks that two clusters ever had. */

/** Asks whether some disks are of one cluster. */
export async function checkKinship(cluster: OperatedCluster, other: OperatedCluster): Promise<void> {
  const { world } = cluster;
  const { dice } = world;
  const anyDisk = ({ snapshots }: OperatedCluster) => dice.pick(dice.pick(snapshots).disks);
  const isMixed = dice.chance(0.5);
  const [one, last] = [anyDisk(cluster), anyDisk(isMixed ? other : cluster)];
  const disks = dice.chance(0.3) ? [one, anyDisk(cluster), last] : [one, last];
  const isEarlier = dice.chance(0.25);
  const { answer } = await verdictOnCopies(
    dice.shuffle(disks).map((disk) => backupOf(disk, isEarlier && dice.chance(0.7))),
  );
  world.count(
    `${isMixed ? 'two clusters' : 'one cluster'}${isEarlier ? ', earlier backups' : ''}, judged as one: ${answer}`,
  );
  const detail = [answer, ...disks.map(({ storeId, epoch }) => `${storeId} in epoch ${epoch}`)];
  const areNear = !isEarlier && disks.every(({ epoch }) => epoch !== NO_EPOCH && Math.abs(epoch - one.epoch) <= 1);
  const [right, wrong] = isMixed ? ['no', 'yes'] : ['yes', 'no'];
  const property = isMixed ? 'two clusters are not merged' : 'the stores of one cluster are accepted';
  world.check(property, areNear ? answer === right : answer !== wrong, detail);
}

/** Merges some disks, of which one may be older, and checks the claim that nothing is missing. */
export async function checkLoss({ world, snapshots }: OperatedCluster): Promise<void> {
  const { dice } = world;
  const at = dice.below(snapshots.length);
  const now = dice.pick(snapshots.slice(at, at + 1));
  const before = dice.chance(0.5) ? now : dice.pick(snapshots.slice(0, at + 1));
  const left = now.disks.filter(() => dice.chance(0.5));
  const disks = dice.shuffle([...left, dice.pick(before.disks)]);
  const { isNone } = lossOf(disks.map(open));
  world.count(`rewrite: ${isNone ? 'nothing is missing' : 'cannot tell'}`);
  const votersIn = (some: readonly Disk[]) => some.filter(({ epoch }) => epoch !== NO_EPOCH).length;
  const ids = disks.map(({ storeId }) => storeId);
  world.check('a majority is called complete', isNone || 2 * votersIn(left) <= votersIn(now.disks), ids);
  const warning = whyIncomplete(await originsOf(left.map((disk) => backupOf(disk))));
  const isMajority = 2 * votersIn(left) > votersIn(now.disks);
  world.check('restore warns unless it has a majority', (warning === undefined) === isMajority, [ids, warning]);
  if (!isNone) return;
  world.check(
    'a minority is not called complete',
    before !== now || 2 * votersIn([...new Set(disks)]) >= votersIn(now.disks),
    ids,
  );
  // Only a later member can show that a store is an old copy.
  const { won } = votersIn(left) > 0 ? now : before;
  const merged = await merge(disks);
  const states = await merged.load([...won.keys()]);
  const missed = [...won].filter(
    ([name, opId]) => states.get(name)?.accepted?.proposal.opId !== opId && !merged.retired.covers(name),
  );
  world.check('a complete rewrite has each decision or its rule', missed.length === 0, [ids, missed]);
}

function open(disk: Disk): Store {
  return openUnchecked(copyOf(disk), VirtualProcess.current());
}

/** @param isEarlier whether it lacks the stores of the cluster, like a backup of a release before 0.5.0. */
function backupOf(disk: Disk, isEarlier = false): Copy {
  const { path, pages } = copyOfStore(`${disk.storeId}@${disk.journal.length}`, open(disk));
  return {
    path,
    async *pages() {
      for await (const page of pages())
        if (!isEarlier || page.replicas === undefined) yield decodePulled(encodePulled(page));
    },
  };
}

async function merge(disks: readonly Disk[]): Promise<Store> {
  const pages: SavedRegister[][] = [];
  for (const disk of disks) for await (const page of backupOf(disk).pages()) pages.push(savedIn(page));
  async function* registers() {
    yield* pages;
  }
  const store = open(emptyDisk({ cluster: 'new', member: 'a1', members: ['a1'] }, 'new'));
  await fillStore(store, {
    entries: pages.flat().filter(({ name }) => isRetirementEntry(name)),
    registers: registers(),
  });
  return store;
}
