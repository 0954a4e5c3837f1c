import type { Followed } from '../../../src/common/ports.ts';
import type { MemberId } from '../../../src/protocol/ballot.ts';
import type { PeerRecord } from '../../../src/protocol/membership.ts';
import type { RegisterState } from '../../../src/protocol/register.ts';

/** What is on a member's disk: all that a crash leaves. */
export interface Disk {
  readonly cluster: string;
  readonly member: MemberId;
  members: readonly MemberId[];
  epoch: number;
  isSealed: boolean;
  readonly storeId: string;
  /** Whether it holds all that the member has ever saved; a wiped disk and an old copy do not. */
  readonly isGenuine: boolean;
  /** The time that each commit takes in addition. */
  commitDelayMs: number;
  incarnation: number;
  /** The registers that each commit saved. */
  readonly journal: (readonly string[])[];
  /** The commits whose blocks cannot be read. */
  readonly damaged: Set<number>;
  enrolled: boolean;
  readonly registers: Map<string, RegisterState>;
  /** The registers among them that are decided by a mark alone. */
  readonly marks: Set<string>;
  /** The last states of the registers that were erased. Only checkers look at them. */
  readonly erased: Map<string, RegisterState>;
  peers: Map<MemberId, PeerRecord>;
  readonly followed: Map<MemberId, Followed>;
}

/** Whose disk it is. */
export type Owner = Pick<Disk, 'cluster' | 'member' | 'members'>;

export function emptyDisk({ cluster, member, members }: Owner, storeId: string, isGenuine = true): Disk {
  const registers = new Map<string, RegisterState>();
  return {
    cluster,
    member,
    members,
    epoch: 0,
    isSealed: false,
    storeId,
    isGenuine,
    commitDelayMs: 0,
    incarnation: 0,
    journal: [],
    damaged: new Set(),
    enrolled: false,
    registers,
    marks: new Set(),
    erased: new Map(),
    peers: new Map(),
    followed: new Map(),
  };
}

export function copyOf(disk: Disk): Disk {
  return {
    ...disk,
    isGenuine: false,
    journal: [...disk.journal],
    damaged: new Set(disk.damaged),
    registers: new Map(disk.registers),
    marks: new Set(disk.marks),
    erased: new Map(disk.erased),
    peers: new Map(disk.peers),
    followed: new Map(disk.followed),
  };
}

/** Takes away all that the real store keeps in its index alone: the marks, and the positions in other journals. */
export function loseIndex({ registers, marks, followed }: Disk): void {
  for (const [name, state] of registers) if (marks.has(name)) registers.set(name, { ...state, decided: false });
  marks.clear();
  followed.clear();
}

/** Removes registers from a disk and from its journal. The commits keep their numbers. */
export function erase({ registers, erased, journal }: Disk, names: readonly string[]): void {
  if (names.length === 0) return;
  for (const [name, state] of registers) if (names.includes(name)) erased.set(name, state);
  for (const name of names) registers.delete(name);
  for (const [at, saved] of journal.entries()) journal[at] = saved.filter((name) => !names.includes(name));
}

/** Returns the damaged commit that has the latest state of one of some registers, if there is one. */
export function damageUnder({ journal, damaged }: Disk, names: readonly string[]): number | undefined {
  if (damaged.size === 0) return undefined;
  const commits = names.map((name) => 1 + journal.findLastIndex((saved) => saved.includes(name)));
  return commits.find((commit) => damaged.has(commit));
}

/** Returns the state that a disk has of a register, or had when it was erased. */
export function lastStateOn({ registers, erased }: Disk, name: string): RegisterState | undefined {
  return registers.get(name) ?? erased.get(name);
}
