import type { MemberId } from '../../../protocol/ballot.ts';
import type { Adopt } from '../../../protocol/epochs.ts';
import type { Raise, Reserve } from '../../../protocol/floor.ts';
import type { FastAccept, Reply, Request } from '../../../protocol/messages.ts';

/** A request of any member, or one that only this member gives its own acceptor. */
export type AcceptorRequest = Request | Adopt | Raise | Reserve;

/** A message to the acceptor, and where its replies go. */
export interface Job {
  readonly from: MemberId;
  readonly requests: readonly AcceptorRequest[];
  /** The fast accept from which the requests were derived, if any. */
  readonly fastAccept?: FastAccept;
  /** Whether it may wait to share a commit, because other members answer first. */
  readonly isDeferrable?: boolean;
  /** Called once if there are replies, after everything that they depend on is on disk. Never called if that failed. */
  readonly respond: (replies: readonly Reply[]) => unknown;
  /** Called once the changes of this message and of all earlier ones are on disk. */
  readonly onSaved?: () => void;
}

type QueuedJob = Pick<Job, 'requests' | 'isDeferrable' | 'onSaved'>;

/** The queue of an acceptor. It is bounded, and adding a message costs the same however many wait. */
export class Inbox<Job extends QueuedJob> {
  readonly #requestsMax: number;
  readonly #bytesMax: number;
  #jobs: Job[] = [];
  #requests = 0;
  #bytes = 0;
  #urgentJobs = 0;

  /**
   * @param requestsMax the most requests that may wait. Further messages are rejected.
   * @param bytesMax the total size of their values at which further messages are rejected.
   */
  constructor(requestsMax: number, bytesMax: number) {
    this.#requestsMax = requestsMax;
    this.#bytesMax = bytesMax;
  }

  /** Whether a member waits for one of the replies. */
  get hasUrgentJobs(): boolean {
    return this.#urgentJobs > 0;
  }

  /** The number of requests that wait. */
  get requests(): number {
    return this.#requests;
  }

  get isEmpty(): boolean {
    return this.#jobs.length === 0;
  }

  /**
   * Adds a message.
   * @returns false if there is no room for it.
   */
  push(job: Job): boolean {
    const isFull = this.#requests + job.requests.length > this.#requestsMax || this.#bytes >= this.#bytesMax;
    // A message that is larger than the whole queue would never find room.
    if (isFull && this.#requests > 0) return false;
    this.#jobs.push(job);
    this.#count(job, 1);
    return true;
  }

  /** Removes the oldest messages, as many as fit into one batch, and at least one. */
  takeBatch(batchRequestsMax: number): readonly Job[] {
    let jobs = 0;
    let requests = 0;
    for (const job of this.#jobs) {
      if (jobs > 0 && requests + job.requests.length > batchRequestsMax) break;
      requests += job.requests.length;
      jobs += 1;
    }
    const batch = jobs === this.#jobs.length ? this.#jobs : this.#jobs.slice(0, jobs);
    this.#jobs = jobs === this.#jobs.length ? [] : this.#jobs.slice(jobs);
    for (const job of batch) this.#count(job, -1);
    return batch;
  }

  #count(job: Job, by: 1 | -1): void {
    this.#requests += by * job.requests.length;
    for (const request of job.requests) this.#bytes += by * valueBytesOf(request);
    if (isUrgent(job)) this.#urgentJobs += by;
  }
}

/** Returns whether a member waits for the reply: none does for a decide, or a fast accept that others answer first. */
function isUrgent({ requests, isDeferrable, onSaved }: QueuedJob): boolean {
  if (onSaved !== undefined) return true;
  return isDeferrable !== true && requests.some(({ type }) => type !== 'decide');
}

function valueBytesOf(request: AcceptorRequest): number {
  if (request.type === 'accept') return request.proposal.value.length;
  if (request.type === 'adopt') return request.held?.accepted?.proposal.value.length ?? 0;
  return request.type === 'decide' ? request.decision.proposal.value.length : 0;
}
