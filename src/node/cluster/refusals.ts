import type { Identity } from '../../common/ports.ts';
import type { MemberId } from '../../protocol/ballot.ts';
import type { Epoch } from '../../protocol/epochs.ts';
import type { Credentials, Foreign, Heartbeat, Refusal } from '../../protocol/membership.ts';

const NOTHING_LOST =
  'The other members keep serving, and nothing that was decided is lost while a majority of them keep their disks.';

/** Explains a refusal and what to do, for the log of the refused member, which stops on it. */
export function describeRefusal(self: MemberId, by: MemberId, refusal: Refusal): string {
  switch (refusal) {
    case 'lost-disk':
      return `Member ${by} knows ${self} with another store: this directory is not the one that ${self} voted with. A member that forgot its votes could undo a decision, so this store cannot vote. Start ${self} on the directory that it voted with. If that is lost, delete this one, make a store with "stele init --learner", and name it with "stele members replace ${self}". ${NOTHING_LOST}`;
    case 'old-copy':
      return `Member ${by} has seen a later state of this store of ${self}: either the directory is an old copy (a restored backup), or a later process runs as ${self}. Start ${self} on its newest directory, and only once. ${NOTHING_LOST}`;
    case 'second-process':
      return `Member ${by} has met another process that ran as ${self} from the same start of this store: either a copy of its directory runs, or has run, or this one is an old copy. Stop any copy, and start ${self} again on its newest directory. ${NOTHING_LOST}`;
    case 'other-cluster':
      return `Most members, ${by} among them, belong to a cluster of another name than ${self}'s. Check --nats, --prefix and the --cluster that its store was made with. If they were restored, restore each from the same backups. Nothing was written.`;
    case 'not-a-member':
      return `Most members, ${by} among them, do not have ${self} among their members. To add it to a running cluster, create its store with "stele init --learner", then run "stele members add ${self}". Nothing was written.`;
    case 'other-stores':
      return `Most members, ${by} among them, know the members by other stores than ${self} does: they are another cluster of the same name and members. Check --nats, --prefix and the directory. Nothing was written.`;
    case 'other-members':
      return `Most members, ${by} among them, have another list of members than ${self}. For a new cluster, use the same --members in each "stele init". To join a running one, use "stele init --learner". Nothing was written.`;
  }
}

/** Explains why a store has no vote in its cluster any more. */
export function describeRemoval(self: MemberId, { storeId }: Pick<Identity, 'storeId'>, { replicas }: Epoch): string {
  const isReplaced = replicas.some(({ member }) => member === self);
  if (isReplaced) {
    return `Another store of ${self} votes in the cluster, and not ${storeId}. If ${self} was moved or replaced, this directory is not needed any more. If its disk was lost, delete this store, make one with "stele init --learner", and name it with "stele members replace ${self}". ${NOTHING_LOST}`;
  }
  const members = replicas.map(({ member }) => member).join(', ');
  return `${self} was removed from the cluster, whose members are ${members} now. Nothing that was decided is lost, and this directory is not needed any more.`;
}

/** Describes a refusal that was ignored, because its sender is not the peer that this member knows by that name. */
export function describePassedOver(self: MemberId, { member, storeId }: Credentials, refusal: Refusal): string {
  return `A process that runs as ${member}, on store ${storeId}, refuses ${self} (${refusal}). It is not the ${member} that ${self} knows, so its refusal was ignored: a process of another cluster runs on this NATS and prefix, or a new store was made for ${member}. Stop it, or give it another --prefix.`;
}

/** The suffix of the name of a restored or rewritten cluster. It identifies the backups or stores that it was made from. */
const CODE = /-[0-9a-f]{12}$/;

/** Explains two names of clusters that differ in their sources only, as a further sentence; empty for others. */
export function describeSources(own: string, other: string): string {
  if (own === other || !CODE.test(own) || !CODE.test(other) || own.replace(CODE, '') !== other.replace(CODE, ''))
    return '';
  return ' Both were restored, but from different backups: make all stores of the new cluster from the same files.';
}

/** Why a member must not serve beside another process on its prefix. */
export type Clash = Foreign | 'second-process';

/** Explains a clash and what to do. */
export function describeClash(
  { member: self, cluster: own }: Pick<Identity, 'member' | 'cluster'>,
  { credentials, members }: Heartbeat,
  clash: Clash,
): string {
  const { cluster, member, storeId } = credentials;
  const who = `member ${member} of cluster ${cluster} (members ${members.join(', ')}; store ${storeId})`;
  return `The prefix is taken: ${who} serves on it, and ${DIFFERENCES[clash](self)}.${clash === 'other-cluster' ? describeSources(own, cluster) : ''} A prefix belongs to one cluster, because clients cannot tell which one answers. ${REMEDIES[clash]}`;
}

const DIFFERENCES: Readonly<Record<Clash, (self: MemberId) => string>> = {
  'other-cluster': (self) => `${self} belongs to a cluster of another name`,
  'other-members': (self) => `${self} was made with another list of members`,
  'other-stores': (self) => `it knows ${self} or another member by another store than ${self} does`,
  'second-process': (self) => `it is another process on a copy of ${self}'s own store`,
};
const APART = 'Give one of the clusters another --prefix or another NATS account, or stop it.';
const REMEDIES: Readonly<Record<Clash, string>> = {
  'other-cluster': APART,
  'other-members': APART,
  'other-stores': `Start each member on the directory that it voted with. If these are two clusters: ${APART}`,
  'second-process': 'Run each member once, on its newest directory, and stop the other process.',
};
