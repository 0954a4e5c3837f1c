import type { MemberId } from '../protocol/ballot.ts';
import type { Refusal } from '../protocol/membership.ts';
import type { FastAccept, Reply, Request } from '../protocol/messages.ts';
import type { Round } from '../protocol/proposer.ts';
import type { Decision } from '../protocol/register.ts';

/** The life cycle of a member. */
export type MemberState = 'joining' | 'serving' | 'draining' | 'stopped' | 'failed';

/** Events leave out replies and rounds about retired names: their public types have no such case. */
export type NotRetired<One> = Exclude<One, { readonly type: 'retired' } | { readonly phase: 'retired' }>;

/**
 * Everything that a member reports about itself. Logs and metrics are listeners of it. The bytes
 * of values are the member's own: do not change them.
 */
export type MemberEvent =
  /** The member entered a state. `reason` is set if it had to stop. */
  | { readonly type: 'state'; readonly state: MemberState; readonly reason?: string }
  /** The proposer or the reader asked the members. */
  | { readonly type: 'asked'; readonly requests: readonly Request[] }
  /** The home asked all members to accept a batch in round 0. */
  | { readonly type: 'opening'; readonly opening: FastAccept }
  /** The acceptor replied. Everything that the replies depend on is on disk. */
  | { readonly type: 'answered'; readonly to: MemberId; readonly replies: readonly NotRetired<Reply>[] }
  /** The acceptor finished a commit. */
  | { readonly type: 'committed'; readonly registers: number; readonly tookMs: number }
  /** The acceptor dropped requests, because its queue is full. */
  | { readonly type: 'overloaded'; readonly requests: number }
  /** The proposer got a register decided. */
  | { readonly type: 'decided'; readonly name: string; readonly decision: Decision }
  /** The proposer finished a fast accept, or rounds with both phases. A round that timed out is unsettled. */
  | { readonly type: 'proposed'; readonly isOpening: boolean; readonly outcomes: readonly NotRetired<Round>[] }
  /** The member started or stopped taking writes. */
  | { readonly type: 'charge'; readonly takesWrites: boolean }
  /** A peer sent its first message, or the first after a silence. */
  | { readonly type: 'peer-up'; readonly member: MemberId; readonly incarnation: number }
  /** A peer answered a heartbeat. */
  | { readonly type: 'welcomed'; readonly by: MemberId; readonly tookMs: number }
  /** A peer has been silent for too long. */
  | { readonly type: 'peer-down'; readonly member: MemberId; readonly silentMs: number }
  /**
   * Something was dropped because it could not be read or sent. No decision is lost. `runbook` is set if an operator
   * can help: see `SteleError`.
   */
  | { readonly type: 'trouble'; readonly what: string; readonly runbook?: string | undefined }
  /** Another cluster uses the prefix, so this member refuses all requests. Null when that is over. */
  | { readonly type: 'clash'; readonly clash: string | null }
  /** The member ignores a process. Reported once for each. */
  | { readonly type: 'peer-refused'; readonly member: MemberId; readonly refusal: Refusal };

/**
 * Receives the events in order, the current state first. An error is reported once to the other listeners, as
 * `trouble`. The member waits for each call, so a listener should be quick.
 */
export type Listener = (event: MemberEvent) => void;
export type Emit = (event: MemberEvent) => void;
