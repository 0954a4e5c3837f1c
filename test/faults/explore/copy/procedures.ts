import type { Pull, Pulled } from '../../../../src/common/formats/journal.ts';
import { enterEpoch } from '../../../../src/node/cluster/change/entering.ts';
import { StateTransfer } from '../../../../src/node/cluster/change/state-transfer.ts';
import { TransferSearch } from '../../../../src/node/cluster/change/transfer-search.ts';
import { FloorJournals } from '../../../../src/node/follow/floor-journals.ts';
import { PeerNames } from '../../../../src/node/follow/lists/peer-names.ts';
import { PeerJournal } from '../../../../src/node/follow/peer-journal.ts';
import { ReadWindow } from '../../../../src/node/follow/read-window.ts';
import { GoneError, type Source } from '../../../../src/node/follow/source.ts';
import type { Accepted } from '../../../../src/protocol/register.ts';
import { type Chosen, type Disk, REGISTER, type Rules, replicaOf, voteOf } from './config.ts';
import { Host } from './host.ts';

/*
 * The shipped procedures, as functions from disks to disks.
 */

/** A copy in progress. The shipped code is deterministic, so its start and the pages so far determine its state. */
export interface Copy {
  readonly start: Disk;
  readonly donor: string;
  /** The end of the donor's journal when it reported its epoch. */
  readonly commit: number;
  readonly choice: Chosen;
  readonly looksForVotes: boolean;
  readonly pages: readonly Pulled[];
}

export interface Progress {
  /** The disk after each write since the last page. */
  readonly writes: readonly Disk[];
  /** The pull that the procedure waits for. Undefined once it has ended. */
  readonly pull?: Pull | undefined;
}

/** Runs a copy from its start, until it ends or needs a further page. */
export async function replay(copy: Copy, rules: Rules): Promise<Progress> {
  const host = await Host.on(copy.start, rules);
  const pages = [...copy.pages];
  let awaited: Pull | undefined;
  const source: Source = async (pull) => {
    const page = pages.shift();
    if (page === undefined) {
      awaited = pull;
      throw new GoneError(copy.donor);
    }
    host.writes.length = 0;
    return page;
  };
  if (!copy.looksForVotes) host.listUndecided = async () => [];
  await host.seal();
  const donor = { ...replicaOf(copy.donor), commit: copy.commit, epoch: copy.choice };
  const transfer = new StateTransfer(host.context, host, donor, source);
  await unlessGone(async () => {
    while (!(await transfer.step()));
    await enter(host, copy.choice);
  });
  return { writes: host.writes, pull: awaited };
}

/** Enters an epoch with its transferred state. Returns the disk after each write. */
export async function saveTransferredState(disk: Disk, choice: Chosen, rules: Rules): Promise<readonly Disk[]> {
  const host = await Host.on(disk, rules);
  if (choice.carried !== null) await host.take([{ type: 'decide', name: REGISTER, decision: choice.carried }]);
  await enter(host, choice);
  return host.writes;
}

async function enter(host: Host, choice: Chosen): Promise<void> {
  if (host.rules.entersBeforeSkipping) return await enterEpoch(host.context, choice, choice);
  const enterLater = host.enter.bind(host);
  host.enter = async () => undefined;
  await enterEpoch(host.context, choice, choice);
  await enterLater(choice);
}

/** Follows a journal to its end, as catching up does while its reads find nothing. */
export async function follow(disk: Disk, peer: Disk, rules: Rules): Promise<Disk> {
  const [host, { journal }] = [await Host.on(disk, rules), await Host.on(peer, rules)];
  const target = { take: host.take, holds: () => false };
  const follower = new PeerJournal(host.context, replicaOf(peer.member), journal, target);
  while (await follower.follow(peer.commits));
  return host.disk;
}

/**
 * Compares sealed stores.
 * @param answering the disks that answer the pulls, in the same order.
 * @returns what the transferred state decides. Undefined if the comparison fails.
 */
export async function collect(
  sealed: readonly Disk[],
  answering: readonly Disk[],
  rules: Rules,
): Promise<{ readonly carried: Accepted | null } | undefined> {
  const hostsOn = (disks: readonly Disk[]) => Promise.all(disks.map((disk) => Host.on(disk, rules)));
  const [hosts, sources] = [await hostsOn(sealed), await hostsOn(answering)];
  const seals = hosts.map(({ disk, follows }) => ({ ...replicaOf(disk.member), commit: disk.commits, follows }));
  const sourceOf = ({ member }: { member: string }) =>
    (sources.find(({ disk }) => disk.member === member) as Host).journal;
  const search = new TransferSearch((hosts[0] as Host).context, seals, sourceOf, () => Number.POSITIVE_INFINITY);
  const step = { signal: NEVER_ABORTED, waitsFor: () => undefined, pause: () => new Promise<void>(() => undefined) };
  const isDone = await unlessGone(() => search.run(step, () => true));
  return isDone ? { carried: search.registers[0]?.accepted ?? null } : undefined;
}

/** Reads a journal for a floor. Returns whether the store knows the register afterwards, and so does not fast-propose it. */
export async function knowsForFloor(disk: Disk, peer: Disk, rules: Rules): Promise<boolean> {
  const [host, { journal }] = [await Host.on(disk, rules), await Host.on(peer, rules)];
  const parts = { sourceOf: () => journal, follows: () => host.follows, take: host.take, reserve: host.take };
  const journals = new FloorJournals({ ...host.context, clock: WITHOUT_PAUSES }, parts);
  await journals.readUpTo(replicaOf(peer.member), peer.commits, voteOf(disk.epoch).ballot, () => true);
  return host.commits > 0;
}

/** Reads a journal for a list. Returns whether the register is among the candidates afterwards. */
export async function knowsForList(disk: Disk, peer: Disk, rules: Rules): Promise<boolean> {
  const [host, { journal }] = [await Host.on(disk, rules), await Host.on(peer, rules)];
  const names = new PeerNames(host.context, {
    source: journal,
    take: host.take,
    read: (_, done) => done({ outcome: 'empty' }),
    window: new ReadWindow(host.context),
    follows: () => host.follows.find(({ storeId }) => storeId === replicaOf(peer.member).storeId),
    isWanted: () => true,
  });
  await names.readToEnd(disk.epoch);
  return host.commits > 0 || names.undecided.includes(REGISTER);
}

const NEVER_ABORTED = new AbortController().signal;
const WITHOUT_PAUSES = { now: () => 0, setTimeout: (run: () => void) => run(), clearTimeout: () => undefined };

async function unlessGone<Result>(work: () => Promise<Result>): Promise<Result | undefined> {
  try {
    return await work();
  } catch (cause) {
    if (cause instanceof GoneError) return undefined;
    throw cause;
  }
}
