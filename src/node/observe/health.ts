import { DISK_SILENT_MS, type MemberStatus } from '../../common/contract/status.ts';
import type { Store } from '../../common/ports.ts';
import type { Behind } from '../follow/catch-up.ts';

/** The fields of the status that are not in the store. */
type Condition = Omit<MemberStatus, keyof Store['identity'] | 'registers' | 'commits'>;

/** The load of a member, as far as its status does not show it. */
export interface Load {
  /** The size of the values of the operations in progress. */
  readonly pendingBytes: number;
  /** Requests that wait at the acceptor. */
  readonly acceptorWaiting: number;
  /** The time for which the member has waited for the disk. 0 if it does not. */
  readonly savingMs: number;
  /** See `DiskSpeed.slowMs`. */
  readonly slowDiskMs: number;
  /** The number of requests whose decision was in memory, and of those whose was not. */
  readonly recalls: { readonly hit: number; readonly miss: number };
  /** The distance of the member behind each peer that it hears. */
  readonly behind: readonly Behind[];
}

/** Builds the status of a member. */
export function statusOf({ identity, registers, commits }: Store, condition: Condition): MemberStatus {
  const { cluster, member, members, epoch, incarnation, storeId } = identity;
  return { cluster, member, members: [...members], epoch, incarnation, storeId, registers, commits, ...condition };
}

/** One condition of a member's health. */
export interface Check {
  readonly name: string;
  readonly isOk: boolean;
  /** The finding. */
  readonly found: string;
}

/** The health of a member, for probes. */
export interface Health {
  /**
   * Whether this process works. The checks do not ask NATS or the peers: otherwise a probe would restart the last
   * members because others are down.
   */
  readonly live: readonly Check[];
  /** Whether the member can answer clients. */
  readonly ready: readonly Check[];
}

/** The time after which a disk that does not answer is a reason to restart the process. */
const SAVING_MS_MAX = 30_000;

/** The facts that decide whether a member can serve. */
export interface Vitals extends Pick<MemberStatus, 'state' | 'clash'>, Pick<Load, 'savingMs'> {
  readonly isConnected: boolean;
  /** The number of members that it hears and that hear it, itself included if it votes, and the number of all. */
  readonly heard: number;
  readonly members: number;
  readonly hearsEnough: boolean;
  /** Whether an observer has taken the rules of retirement since its start. Undefined for other processes. */
  readonly hasRules?: boolean | undefined;
}

/** Says whether a member can serve. `/readyz` and its status follow `ready`; for its subscriptions see `Readiness`. */
export function healthOf(vitals: Vitals): Health {
  const { state, clash, savingMs, isConnected, heard, members, hearsEnough, hasRules } = vitals;
  const rules = hasRules ? 'has the rules of retirement' : 'waits for the rules of retirement of a majority';
  const disk = savingMs === 0 ? 'idle' : `saving for ${Math.round(savingMs)} ms`;
  return {
    live: [
      { name: 'state', isOk: state !== 'failed', found: state },
      { name: 'disk', isOk: savingMs < SAVING_MS_MAX, found: disk },
    ],
    ready: [
      { name: 'state', isOk: state === 'serving', found: state },
      { name: 'disk', isOk: savingMs < DISK_SILENT_MS, found: disk },
      { name: 'nats', isOk: isConnected, found: isConnected ? 'connected' : 'not connected' },
      { name: 'quorum', isOk: hearsEnough, found: `${heard} of ${members} members hear each other` },
      { name: 'prefix', isOk: clash === null, found: clash ?? 'used by this cluster only' },
      ...(hasRules === undefined ? [] : [{ name: 'rules', isOk: hasRules, found: rules }]),
    ],
  };
}
