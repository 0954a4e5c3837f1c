import type { Emit } from '../../common/events.ts';
import type { Ports } from '../../common/ports.ts';
import type { Settings } from '../../common/settings.ts';
import { Lifetime } from '../../common/timing/lifetime.ts';
import type { MemberId } from '../../protocol/ballot.ts';
import type { Credentials } from '../../protocol/membership.ts';
import type { Rules } from '../../protocol/rules.ts';
import { DiskWatch } from './disk-watch.ts';
import { Distance } from './flow/distance.ts';
import { type Timeouts, timeoutsOf } from './flow/timeouts.ts';
import type { Life } from './life.ts';

/** The peers that this member has admitted and can hear. */
export interface Hearing {
  /** Returns whether a sender is the process that this member accepts for its id. Records that it was heard. */
  trusts(sender: Credentials): boolean;
  /** Whether this member hears enough others to decide anything. */
  readonly hearsMajority: boolean;
}

/** The dependencies of every part of a member. */
export interface MemberContext extends Ports {
  readonly self: MemberId;
  /** The size of the cluster, this member included. */
  readonly members: number;
  readonly rules: Rules;
  readonly settings: Settings;
  readonly timeouts: Timeouts;
  readonly distance: Distance;
  readonly disk: Pick<DiskWatch, 'waitingMs' | 'isSaving' | 'speed'>;
  readonly wallClock: () => number;
  /** Whether this is an observer: see `PassOn`. It never votes, and takes no writes. */
  readonly isObserver: boolean;
  /** Returns the identity of this process, with the current count of commits. */
  readonly credentials: () => Credentials;
  readonly life: Pick<Life, 'state' | 'hasMoved' | 'hasEnded' | 'send' | 'spawn'>;
  /** Ends when the member has stopped, failed or gone on to another epoch. Its background work runs in it. */
  readonly lifetime: Lifetime;
  readonly emit: Emit;
  /** Stops the member, because its store failed or an invariant of the protocol broke. */
  readonly fail: (cause: unknown) => void;
}

/**
 * Builds the context for one process of a member.
 * @param before the context of the previous epoch, which had the same disk.
 */
export function newContext(
  settings: Settings,
  ports: Ports,
  rules: Rules,
  { life, emit, fail }: Pick<MemberContext, 'emit' | 'fail'> & { readonly life: Life },
  before?: MemberContext,
): MemberContext {
  const { member, members } = ports.store.identity;
  const isObserver = ports.passOn !== undefined;
  const distance = new Distance(members.length, rules.isFar);
  const disk = new DiskWatch(ports.clock, before?.disk.speed);
  return {
    ...ports,
    store: disk.watch(ports.store),
    disk,
    wallClock: ports.wallClock ?? Date.now,
    isObserver,
    self: member,
    members: members.length,
    rules,
    distance,
    settings,
    timeouts: timeoutsOf(settings, distance, disk),
    credentials: life.credentials,
    life,
    lifetime: new Lifetime(ports.clock, fail),
    emit,
    fail,
  };
}
