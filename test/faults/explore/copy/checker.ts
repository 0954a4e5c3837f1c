import { type Disk, proposalOn, REGISTER, type Rules, type Truth } from './config.ts';
import type { Parts, State } from './parts.ts';
import { knowsForFloor, knowsForList } from './procedures.ts';

/** Returns the promise of PROTOCOL.md or src/node/follow/README.md that a state breaks, if any. */
export async function violationIn({ disks, truth }: State, rules: Rules, parts: Parts): Promise<string | undefined> {
  for (const disk of disks) {
    const what = faultOf(disk, truth);
    if (what !== undefined) return `${disk.member} ${what}`;
    for (const peer of disks) {
      if (peer === disk || proposalOn(peer) === undefined) continue;
      const skipped = isSkipped(disk, peer, truth) ? 'position' : await overlookedBy(disk, peer, rules, parts);
      if (skipped !== undefined) return `the ${skipped} of ${disk.member} overlooks a vote of ${peer.member}`;
    }
  }
  return undefined;
}

/** A voter holds what was chosen before its epoch, and no other vote from that time. */
function faultOf(disk: Disk, { winner }: Truth): string | undefined {
  const held = proposalOn(disk);
  if (held === winner) return undefined;
  if (disk.saved.decided) return 'holds a decision that was not chosen';
  if (winner !== null && winner < disk.epoch) return `lacks the chosen value in epoch ${disk.epoch}`;
  if (held !== undefined && held < disk.epoch) return `keeps a vote of epoch ${held} in epoch ${disk.epoch}`;
  return undefined;
}

/** A position passes a vote only if its store holds the chosen value, or if it lists the register. */
function isSkipped(disk: Disk, peer: Disk, { winner }: Truth): boolean {
  const [, followed] = disk.followed.find(([member]) => member === peer.member) ?? [];
  if (followed === undefined || proposalOn(disk) === winner) return false;
  const { commit, further = { commit, undecided: [] } } = followed;
  return commit >= peer.commits || (further.commit >= peer.commits && !further.undecided.includes(REGISTER));
}

/** A floor and a list meet every vote of a peer, whatever they skip. */
async function overlookedBy(disk: Disk, peer: Disk, rules: Rules, parts: Parts): Promise<string | undefined> {
  // A store with any commit knows the register.
  if (disk.commits > 0 || disk.isSealed || disk.epoch !== peer.epoch) return undefined;
  if (!(await parts.once('floor', [disk, peer], () => knowsForFloor(disk, peer, rules)))) return 'floor';
  return (await parts.once('list', [disk, peer], () => knowsForList(disk, peer, rules))) ? undefined : 'list';
}
