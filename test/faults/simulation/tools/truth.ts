import type { Disk } from '../disk.ts';
import type { OperatedCluster } from './operated-cluster.ts';

/* Reads the disks, with none of the code of the tools. In these runs an operation id identifies a proposal. */

function operationOn(disk: Disk, name: string): string | undefined {
  return disk.registers.get(name)?.accepted?.proposal.opId;
}

function isAtMajority(voters: readonly Disk[], name: string, opId: string | undefined): boolean {
  return 2 * voters.filter((disk) => operationOn(disk, name) === opId).length > voters.length;
}

/** Lists the registers that a serving store has saved as decided, while no majority holds that proposal. */
export function brokenIn(cluster: OperatedCluster): string[] {
  const voters = cluster.members.map(({ disk }) => disk);
  const brokenOn = (disk: Disk) =>
    [...disk.registers].flatMap(([name, { decided }]) =>
      decided && !name.startsWith('_') && !isAtMajority(voters, name, operationOn(disk, name)) ? name : [],
    );
  return cluster.machines.flatMap(({ serves, disk }) => (serves ? brokenOn(disk) : []));
}

/** Lists the registers that a majority holds, and for which no store has another proposal. */
export function intactIn({ members, machines, won }: OperatedCluster): string[] {
  const voters = members.map(({ disk }) => disk);
  const isUndisputed = (name: string, opId: string) =>
    machines.every(({ disk }) => (operationOn(disk, name) ?? opId) === opId);
  return [...won].flatMap(([name, opId]) => (isAtMajority(voters, name, opId) && isUndisputed(name, opId) ? name : []));
}

/** Lists the won registers that a majority of the admitted disks holds. No read may find them empty. */
export function owedBy({ members, won }: OperatedCluster): string[] {
  const voters = members.map(({ admitted }) => admitted);
  return [...won].flatMap(([name, opId]) => (isAtMajority(voters, name, opId) ? name : []));
}
