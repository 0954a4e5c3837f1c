import { setup } from 'xstate';
import { onBatch, type Ready } from '../protocol/acceptor.ts';
import type { MemberId } from '../protocol/ballot.ts';
import type { Adopt } from '../protocol/epochs.ts';
import { extended, type JournalEnd } from '../protocol/learner.ts';
import type { Decide, Opened, Opening, Reply, Request } from '../protocol/messages.ts';
import type { RegisterState } from '../protocol/register.ts';
import type { MemberContext } from './context.ts';
import type { Learner } from './learner.ts';
import { Child } from './life.ts';

/** The work behind the acceptor's machine. The machine decides the order. */
export interface AcceptorWork {
  readonly lingerMs: number;
  /** Takes the next batch from the inbox, loads its states and applies the rules. `DECIDED` follows. */
  load(): void;
  /** Whether the replies may leave now: the changes of the batch are on disk, or there are none. */
  readonly mayLeave: boolean;
  /** Saves the changes of the batch in one commit. `SAVED` follows. */
  save(): void;
  reply(): void;
  /** Whether a member waits for a reply, or any message is queued at all. */
  readonly hasUrgentJobs: boolean;
  readonly hasJobs: boolean;
  fallSilent(cause: unknown): void;
}

export type AcceptorEvent =
  /** A message arrived, and a member waits for the reply. */
  | { type: 'URGENT' }
  /** A message arrived that can wait: a decision, or an opening that other members answer first. */
  | { type: 'DEFERRABLE' }
  /** The states of the batch are loaded, and the rules have been applied. */
  | { type: 'DECIDED' }
  /** The changes of the batch are on disk. */
  | { type: 'SAVED' }
  /** A load or a save failed, or an invariant of the protocol broke. */
  | { type: 'FAILED'; cause: unknown };

const NEXT = [
  { guard: 'hasUrgentJobs', target: 'loading', reenter: true, actions: 'reply' },
  { guard: 'hasJobs', target: 'lingering', actions: 'reply' },
  { target: 'idle', actions: 'reply' },
] as const;

/**
 * The acceptor of one member. It handles one batch at a time: load, decide, save, and only then reply. The
 * next batch gathers meanwhile. After a failure it never replies again.
 *
 * Each batch takes three steps and assigns nothing. Every write passes through here on every member, and
 * one XState step costs as much as many registers do.
 */
export const acceptorMachine = setup({
  types: {
    context: {} as { readonly work: AcceptorWork },
    events: {} as AcceptorEvent,
    input: {} as { readonly work: AcceptorWork },
  },
  guards: {
    somethingChanged: ({ context }) => !context.work.mayLeave,
    hasUrgentJobs: ({ context }) => context.work.hasUrgentJobs,
    hasJobs: ({ context }) => context.work.hasJobs,
  },
  actions: {
    load: ({ context }) => context.work.load(),
    save: ({ context }) => context.work.save(),
    reply: ({ context }) => context.work.reply(),
    fallSilent: ({ context, event }) => context.work.fallSilent(event.type === 'FAILED' ? event.cause : undefined),
  },
  delays: { linger: ({ context }) => context.work.lingerMs },
}).createMachine({
  id: 'acceptor',
  context: ({ input }) => input,
  initial: 'idle',
  on: { FAILED: '.failed' },
  states: {
    idle: { on: { URGENT: 'loading', DEFERRABLE: 'lingering' } },
    lingering: {
      description: 'No member waits for a reply yet, so the batch waits for more messages to share its commit.',
      on: { URGENT: 'loading' },
      after: { linger: 'loading' },
    },
    loading: {
      description: 'Loads the states of the registers, and applies the rules of Paxos.',
      entry: 'load',
      on: { DECIDED: [{ guard: 'somethingChanged', target: 'saving' }, ...NEXT] },
    },
    saving: {
      description: 'Saves the changes. No reply leaves before they are on disk.',
      entry: 'save',
      on: { SAVED: [...NEXT] },
    },
    failed: {
      description: 'The content of the disk is unknown, or an invariant broke. The acceptor never replies again.',
      entry: 'fallSilent',
    },
  },
});

/** A message to the acceptor, and where its replies go. */
export interface Job {
  readonly from: MemberId;
  readonly requests: readonly (Request | Adopt)[];
  /** The opening that the requests stand for, if they do. */
  readonly opening?: Opening;
  /** Whether it may wait to share a commit, because other members answer first. */
  readonly isDeferrable?: boolean;
  /** Called once if there are replies, after everything that they depend on is on disk. Never called if that failed. */
  readonly respond: (replies: readonly Reply[]) => unknown;
  /** Called once everything before this message, and what it changes, is on disk. */
  readonly onSaved?: () => void;
}

/** The batch that is being handled. */
interface Batch {
  readonly jobs: readonly Job[];
  readonly ready: Ready;
  isSaved: boolean;
}

const NO_BATCH: Batch = { jobs: [], ready: { save: [], answer: [] }, isSaved: false };

/** The acceptor of a member. Messages wait in its inbox, and its machine answers them in batches. */
export class Acceptor implements AcceptorWork {
  readonly child: Child<AcceptorEvent>;
  readonly #context: MemberContext;
  readonly #learner: Learner;
  readonly #inbox: Inbox<Job>;
  #batch = NO_BATCH;
  #journalEnd: JournalEnd;
  #isSealed: boolean;
  #sealing: Promise<void> | undefined;
  /** Whether its store goes on in another epoch, where another acceptor votes. */
  #hasLeft = false;
  /** The time since which a batch has been waiting for the disk. */
  #savingSinceMs: number | undefined;
  /** The same for the seal of the store. */
  #sealingSinceMs: number | undefined;

  constructor(context: MemberContext, learner: Learner) {
    this.#context = context;
    this.#learner = learner;
    this.#inbox = new Inbox(context.settings.acceptorQueueMax, context.settings.acceptorBytesMax);
    const { commits, isSealed } = context.store;
    this.#isSealed = isSealed;
    this.#journalEnd = { commit: commits, openingsAfter: commits, incarnation: 0, opening: 0 };
    this.child = new Child('acceptor', acceptorMachine, { work: this });
  }

  /** @returns false if the message was dropped, because too many wait. */
  ask(job: Job): boolean {
    const { hasJobs: hadJobs, hasUrgentJobs: hadUrgentJobs } = this;
    if (!this.#inbox.push(job)) {
      this.#context.emit({ type: 'overloaded', requests: job.requests.length });
      return false;
    }
    // A step of the machine is costly, so it hears only of the first message of each kind in the inbox.
    if (this.hasUrgentJobs && !hadUrgentJobs) this.child.send({ type: 'URGENT' });
    else if (!hadJobs) this.child.send({ type: 'DEFERRABLE' });
    return true;
  }

  /** Asks to accept an opening, and lets the learner follow it. For `isDeferrable` see `Job`. */
  askOpening(from: MemberId, opening: Opening, respond: (opened: Opened) => void, isDeferrable = false): void {
    const { acceptsOf, openedOf } = this.#context.rules;
    this.#learner.onOpening(opening);
    this.ask({
      from,
      requests: acceptsOf(opening),
      opening,
      isDeferrable,
      respond: (replies) => {
        const isChosen = this.#learner.onSaved(opening, replies);
        // The home no longer listens for the votes on an opening that it has reported as chosen.
        if (isChosen && isDeferrable) return;
        const opened = openedOf(opening, replies);
        if (opened !== undefined) respond(opened);
      },
    });
  }

  /** Ends the votes of this member in its epoch. Resolves once that is on disk, and every vote before it. */
  seal(): Promise<void> {
    // Only once: a second seal could reach the disk after the store has entered the next epoch, and end that one.
    this.#sealing ??= this.#seal();
    return this.#sealing;
  }

  async #seal(): Promise<void> {
    this.#isSealed = true;
    await this.take([]);
    if (this.#context.store.isSealed) return;
    this.#sealingSinceMs = this.#context.clock.now();
    await this.#context.store.seal();
    this.#sealingSinceMs = undefined;
  }

  /** Stops voting, because the store is about to enter another epoch. Votes that are being saved come before that. */
  leave(): void {
    this.#hasLeft = true;
  }

  /** Applies requests that need no answer. Resolves once they are on disk, and everything before them. */
  take(requests: readonly (Decide | Adopt)[]): Promise<void> {
    const { self, clock, settings } = this.#context;
    return new Promise((onSaved) => {
      const job: Job = { from: self, requests, onSaved, respond: () => undefined };
      const attempt = () => this.ask(job) || clock.setTimeout(attempt, settings.newsDelayMs);
      attempt();
    });
  }

  /** The end of this member's journal, for peers that follow it. */
  get journalEnd(): JournalEnd {
    return this.#journalEnd;
  }

  get lingerMs(): number {
    return this.#context.settings.lingerMs;
  }

  /** The number of requests that wait. */
  get waiting(): number {
    return this.#inbox.requests;
  }

  /** How long this member has waited for its disk; 0 if it does not. */
  get savingMs(): number {
    const nowMs = this.#context.clock.now();
    return nowMs - Math.min(this.#savingSinceMs ?? nowMs, this.#sealingSinceMs ?? nowMs);
  }

  get mayLeave(): boolean {
    return this.#context.rules.mayLeave(this.#batch.ready, this.#batch.isSaved);
  }

  get hasUrgentJobs(): boolean {
    return this.#inbox.hasUrgentJobs;
  }

  get hasJobs(): boolean {
    return !this.#inbox.isEmpty;
  }

  load(): void {
    const { store, settings, clock } = this.#context;
    const jobs = this.#inbox.takeBatch(settings.batchRegistersMax);
    const names = namesIn(jobs);
    const known = store.find(names);
    if (known !== undefined) {
      this.#decide(jobs, known);
      return;
    }
    this.#savingSinceMs = clock.now();
    store.load(names).then((states) => {
      this.#savingSinceMs = undefined;
      this.#decide(jobs, states);
    }, this.#fail);
  }

  save(): void {
    const { store, clock, emit } = this.#context;
    const batch = this.#batch;
    const startedMs = clock.now();
    this.#savingSinceMs = startedMs;
    store.save(batch.ready.save).then(() => {
      batch.isSaved = true;
      this.#savingSinceMs = undefined;
      const openings = batch.jobs.flatMap(({ opening }) => opening ?? []);
      this.#journalEnd = extended(this.#journalEnd, store.commits, batch.ready.save, openings);
      emit({ type: 'committed', registers: batch.ready.save.length, tookMs: clock.now() - startedMs });
      this.child.send({ type: 'SAVED' });
    }, this.#fail);
  }

  reply(): void {
    const { jobs, ready } = this.#batch;
    this.#batch = NO_BATCH;
    try {
      for (const [at, job] of jobs.entries()) this.#respond(job, ready.answer[at] ?? []);
    } catch (cause) {
      this.#fail(cause);
    }
  }

  fallSilent(cause: unknown): void {
    this.#context.fail(cause);
  }

  #respond(job: Job, replies: readonly Reply[]): void {
    job.onSaved?.();
    if (replies.length === 0) return;
    this.#context.emit({ type: 'answered', to: job.from, replies });
    job.respond(replies);
  }

  #decide(jobs: readonly Job[], states: ReadonlyMap<string, RegisterState>): void {
    if (this.#hasLeft) return;
    const { onRequest, onSealedRequest } = this.#context.rules;
    try {
      const ready = onBatch(
        states,
        jobs.map(({ requests }) => requests),
        // Only a sealed acceptor is asked to adopt anything.
        this.#isSealed ? onSealedRequest : (state, request) => onRequest(state, request as Request),
      );
      this.#batch = { jobs, ready, isSaved: false };
      this.child.send({ type: 'DECIDED' });
    } catch (cause) {
      this.#fail(cause);
    }
  }

  readonly #fail = (cause: unknown): void => this.child.send({ type: 'FAILED', cause });
}

function namesIn(jobs: readonly Job[]): readonly string[] {
  const [only] = jobs;
  // A message rarely names a register twice, and loading one twice is harmless.
  if (only !== undefined && jobs.length === 1) return only.requests.map(({ name }) => name);
  const names = new Set<string>();
  for (const { requests } of jobs) for (const { name } of requests) names.add(name);
  return [...names];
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
   * @param bytesMax the bytes of their values from which on further messages are rejected.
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

/**
 * Returns whether a member waits for the reply. None waits after a decide, or after an opening that others
 * answer first.
 */
function isUrgent({ requests, isDeferrable, onSaved }: QueuedJob): boolean {
  if (onSaved !== undefined) return true;
  return isDeferrable !== true && requests.some(({ type }) => type !== 'decide');
}

function valueBytesOf(request: Request | Adopt): number {
  if (request.type === 'accept') return request.proposal.value.length;
  if (request.type === 'adopt') return request.held?.accepted?.proposal.value.length ?? 0;
  return request.type === 'decide' ? request.decision.proposal.value.length : 0;
}
