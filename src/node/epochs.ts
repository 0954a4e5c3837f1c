import { type Actor, createActor } from 'xstate';
import type { ListRequest, ListResult, ReadResult, Refused, WriteResult } from '../common/contract/outcomes.ts';
import type { RetireRequest, RetireResult } from '../common/contract/retirement.ts';
import { runbookOf, type Topic } from '../common/contract/runbook.ts';
import type { AbsentStore, LearnerStatus, MemberStatus } from '../common/contract/status.ts';
import type { Listener, MemberState } from '../common/events.ts';
import type { Ports, Transport } from '../common/ports.ts';
import type { Settings } from '../common/settings.ts';
import type { MembershipChange } from '../protocol/epochs.ts';
import type { Proposal } from '../protocol/register.ts';
import { RULES, type Rules } from '../protocol/rules.ts';
import { Member } from './member.ts';
import type { Load } from './observe/health.ts';
import { Listeners } from './observe/listeners.ts';
import { type ProcessEvent, type ProcessWork, processMachine } from './process-machine.ts';

/** The ports of a member for all of its epochs. */
export interface LastingPorts extends Omit<Ports, 'transport'> {
  /** Makes the transport for an epoch: the members have changed. The previous transport is no longer used. */
  readonly newTransport: () => Transport;
  /** Returns whether the stream of decisions is missing, for the status. */
  readonly isStreamMissing?: () => boolean;
  /** Returns the learners and observers that are down, for the status. */
  readonly absent?: (heard: readonly LearnerStatus[]) => readonly AbsentStore[];
}

const BETWEEN_EPOCHS: Refused = {
  outcome: 'refused',
  code: 503,
  error:
    'This member has stopped, or a change of members takes longer than it should. Nothing was started: send it again.',
};

interface WaitingRequest {
  readonly start: () => void;
  readonly giveUp: () => void;
}

/**
 * A member through all of its epochs. Each epoch has a new `Member` over the same store, which remembers no vote and no
 * round of the last one. Requests that a change of members interrupts continue in the next epoch.
 */
export class Epochs {
  /** Resolves once the member has drained. Rejects with the error that stopped it otherwise. */
  readonly done: Promise<void>;
  readonly listeners = new Listeners();
  readonly #settings: Settings;
  readonly #ports: LastingPorts;
  readonly #rules: Rules;
  readonly #process: Actor<typeof processMachine>;
  #member: Member;
  /** The requests that wait until the member serves in its new epoch; undefined unless it is between two. */
  #waiting: WaitingRequest[] | undefined;

  constructor(settings: Settings, ports: LastingPorts, rules: Rules = RULES) {
    this.#settings = settings;
    this.#ports = ports;
    this.#rules = rules;
    this.#member = this.#newMember();
    this.#process = createActor(processMachine, { clock: ports.clock, input: { work: this.#work() } });
    this.done = new Promise((resolve, reject) => {
      this.#process.subscribe({ error: reject });
      this.#run().then(resolve, reject);
    });
    this.done.catch(() => undefined);
    this.#process.start();
    this.listeners.on('state', ({ state }) => {
      if (state !== 'joining') this.#send('JOINED');
    });
  }

  start(): void {
    this.#member.start();
  }

  /** Writes a register: see `Requests.write`. */
  write(name: string, proposal: Proposal, done: (result: WriteResult) => void, isPatient?: boolean): void {
    const settle = (result?: WriteResult, isUnstarted?: boolean) => {
      if (result !== undefined) return done(result);
      // If the write was proposed in the previous epoch, a refusal in the next one means `unknown`.
      const inDoubt = (later: WriteResult) => done(later.outcome === 'refused' ? { outcome: 'unknown' } : later);
      const next = isUnstarted ? done : inDoubt;
      this.#wait({ start: () => this.write(name, proposal, next, isPatient), giveUp: () => next(BETWEEN_EPOCHS) });
    };
    if (this.#waiting === undefined) this.#member.requests.write(name, proposal, settle, isPatient);
    else settle(undefined, true);
  }

  /** See `MemberApi`. */
  get isQueueing(): boolean {
    return this.#member.requests.isQueueing;
  }

  /** See `MemberApi`. */
  enqueue(name: string, bytes: number, goOn: (isRefused: boolean) => void): boolean {
    return this.#member.requests.enqueue(name, bytes, goOn);
  }

  /** Reads a register: see `Requests.read`. */
  read(name: string, done: (result: ReadResult) => void): void {
    const settle = (result?: ReadResult) => {
      if (result !== undefined) done(result);
      else this.#wait({ start: () => this.read(name, done), giveUp: () => done(BETWEEN_EPOCHS) });
    };
    if (this.#waiting === undefined) this.#member.requests.read(name, settle);
    else settle();
  }

  /** Lists registers: see `Member.list`. */
  async list(request: ListRequest): Promise<ListResult> {
    return this.#waiting === undefined ? await this.#member.list(request) : BETWEEN_EPOCHS;
  }

  /** Adds a rule of retirement: see `Member.retire`. */
  retire(request: RetireRequest, done: (result: RetireResult) => void): void {
    if (this.#waiting === undefined) this.#member.retire(request, done);
    else this.#wait({ start: () => this.retire(request, done), giveUp: () => done(BETWEEN_EPOCHS) });
  }

  /** Changes the members: see `Member.change`. */
  change(epoch: number, change: MembershipChange): string | null {
    return this.#member.change(epoch, change);
  }

  get state(): MemberState {
    return this.#member.state;
  }

  /** The member of the present epoch. */
  get current(): Member {
    return this.#member;
  }

  status(): MemberStatus {
    const own = this.#member.status();
    const absent = this.#ports.absent?.(own.learners ?? []) ?? [];
    const status = { ...own, ...(absent.length > 0 && { absent }) };
    return this.#ports.isStreamMissing?.() ? { ...status, streamMissing: true } : status;
  }

  load(): Load {
    return this.#member.load();
  }

  /**
   * Subscribes to the events of the member, the current state first.
   * @returns a function that unsubscribes.
   */
  subscribe(listener: Listener): () => void {
    return this.listeners.subscribe(listener);
  }

  /** Hands the clients' writes over, and takes them in no later epoch. See `Member.handOverWrites`. */
  handOverWrites(): Promise<void> {
    this.#send('HAND_OVER');
    return this.#member.handOverWrites();
  }

  /** Drains the member, in whichever epoch it is or is about to be. See `Member.drain`. */
  drain(): Promise<void> {
    this.#send('DRAIN');
    return this.done;
  }

  /**
   * Reports trouble in the member's surroundings as an event.
   * @param runbook where operators find what to do.
   */
  report(what: string, runbook?: string): void {
    this.listeners.emit({ type: 'trouble', what, runbook });
  }

  /** Reports trouble that lasts, so that later listeners receive it too. */
  reportLasting(what: string, topic: Topic): void {
    this.listeners.emitLasting({ type: 'trouble', what, runbook: runbookOf(topic) });
  }

  /** Runs one member after the other. */
  async #run(): Promise<void> {
    try {
      while (await this.#member.done) {
        this.#waiting ??= [];
        this.#member = this.#newMember(this.#member);
        this.#send('MOVED');
      }
    } finally {
      this.#send('ENDED');
    }
  }

  #work(): ProcessWork {
    return {
      joinTimeoutMs: this.#settings.operationTimeoutMs,
      startMember: () => this.#member.start(),
      resumeRequests: () => this.#release(({ start }) => start()),
      giveUpRequests: () => this.#release(({ giveUp }) => giveUp()),
      handOver: () => void this.#member.handOverWrites(),
      drain: () => void this.#member.drain().catch(() => undefined),
    };
  }

  get #hasEnded(): boolean {
    return this.#process.getSnapshot().status !== 'active';
  }

  #send(type: ProcessEvent['type']): void {
    if (!this.#hasEnded) this.#process.send({ type });
  }

  #newMember(before?: Member): Member {
    const { newTransport, isStreamMissing: _, absent: __, ...lasting } = this.#ports;
    const ports = { ...lasting, transport: newTransport() };
    return new Member(this.#settings, ports, this.#rules, this.listeners, before);
  }

  #wait(request: WaitingRequest): void {
    if (this.#hasEnded) {
      request.giveUp();
      return;
    }
    this.#waiting ??= [];
    this.#waiting.push(request);
  }

  #release(release: (request: WaitingRequest) => void): void {
    const waiting = this.#waiting ?? [];
    this.#waiting = undefined;
    for (const request of waiting) release(request);
  }
}
