import { type Refused, refused } from '../../common/contract/outcomes.ts';
import type { RetireRequest, RetireResult } from '../../common/contract/retirement.ts';
import type { Cancel } from '../../common/timing/lifetime.ts';
import { backoffMs } from '../../common/timing/pauses.ts';
import type { Retirement } from '../../protocol/retirement.ts';
import type { MemberContext } from '../roles/context.ts';
import { batchBytesMaxOf } from '../roles/message-limits.ts';
import { EntryDraft } from './entry-draft.ts';
import type { RuleLog } from './rule-log.ts';

/** The most requests that wait. */
const WAITING_MAX = 10_000;
/** An upper bound for the bytes of one request in an entry, besides its name and its sender. */
const AROUND_BYTES = 320;
/** The pause before the members are asked again. It doubles, up to a heartbeat. */
const PAUSE_MS = 2;

interface Waiting {
  readonly rule: Retirement;
  readonly by: string | undefined;
  readonly isDryRun: boolean;
  readonly done: (result: RetireResult) => void;
  readonly cancelTimeout: Cancel;
  /** Whether an entry with this rule was proposed. From then on the request is never refused. */
  isProposed: boolean;
}

/** Carries out the requests of operators to retire registers. Requests that wait together share an entry of the log. */
export class Retirer {
  readonly #context: MemberContext;
  readonly #log: RuleLog;
  readonly #waiting = new Set<Waiting>();
  #isWorking = false;

  constructor(context: MemberContext, log: RuleLog) {
    this.#context = context;
    this.#log = log;
    context.lifetime.onEnd(() => {
      for (const request of this.#waiting) this.#settle(request, STOPPED);
    });
  }

  /** @param done called once, within `operationTimeoutMs`. */
  retire({ by, isDryRun = false, ...rule }: RetireRequest, done: (result: RetireResult) => void): void {
    const { lifetime, settings } = this.#context;
    const refusal = this.#refusal();
    if (refusal !== undefined) {
      done(refusal);
      return;
    }
    const cancelTimeout = lifetime.after(settings.operationTimeoutMs, () => this.#settle(request, NO_MAJORITY));
    const request: Waiting = { rule, by, isDryRun, done, cancelTimeout, isProposed: false };
    this.#waiting.add(request);
    if (!this.#isWorking) lifetime.run(this.#work());
  }

  #refusal(): Refused | undefined {
    if (this.#context.lifetime.hasEnded) return STOPPED;
    return this.#waiting.size < WAITING_MAX ? undefined : BUSY;
  }

  async #work(): Promise<void> {
    this.#isWorking = true;
    for (let attempt = 0; this.#waiting.size > 0; attempt += 1) {
      const agreedMs = await this.#log.catchUp();
      if (agreedMs !== undefined && (await this.#decideSome(agreedMs))) attempt = 0;
      else await this.#pause(attempt);
    }
    this.#isWorking = false;
  }

  /** Gets the next requests into the log. Returns false if they have to be tried again. */
  async #decideSome(agreedMs: number): Promise<boolean> {
    const { retired } = this.#context.store;
    const draft = this.#newDraft(agreedMs);
    const accepted = this.#nextRequests().filter((request) => this.#add(request, draft, agreedMs));
    if (draft.rules.length > 0 && !(await this.#log.append(draft.rules))) return false;
    const { entries } = retired;
    for (let attempt = 0; accepted.some((request) => this.#waiting.has(request)); attempt += 1) {
      if (!(await this.#log.isApplied(entries))) await this.#pause(attempt);
      else for (const request of accepted) this.#settle(request, successOf(request, draft));
    }
    return true;
  }

  /** Adds a request to a draft. Returns false if it is answered instead. */
  #add(request: Waiting, draft: EntryDraft, agreedMs: number): boolean {
    const { rule, by, isDryRun } = request;
    const verdict = isDryRun
      ? previewIn(this.#newDraft(agreedMs), rule)
      : draft.add({ ...rule, made: { atMs: Math.round(agreedMs), by } });
    if (typeof verdict !== 'boolean') this.#settle(request, verdict);
    request.isProposed ||= verdict === true;
    return typeof verdict === 'boolean';
  }

  #newDraft(agreedMs: number): EntryDraft {
    return new EntryDraft(this.#context.store.retired, agreedMs);
  }

  /** Selects as many of the oldest requests as fit into an entry, one for each name. */
  #nextRequests(): readonly Waiting[] {
    const { settings, transport } = this.#context;
    const next = new Map<string, Waiting>();
    let room = batchBytesMaxOf(settings, transport) / 4;
    for (const request of this.#waiting) {
      const { name } = request.rule;
      if (next.has(name)) continue;
      // A keep makes two rules, and JSON may double the length of a sender.
      room -= 2 * name.length + 4 * (request.by?.length ?? 0) + AROUND_BYTES;
      if (room < 0 && next.size > 0) break;
      next.set(name, request);
    }
    return [...next.values()];
  }

  #settle(request: Waiting, result: RetireResult): void {
    if (!this.#waiting.delete(request)) return;
    request.cancelTimeout();
    request.done(result.outcome === 'refused' && request.isProposed ? { outcome: 'unknown' } : result);
  }

  #pause(attempt: number): Promise<void> {
    const { lifetime, settings } = this.#context;
    return lifetime.sleep(backoffMs(attempt, PAUSE_MS, settings.heartbeatMs));
  }
}

function successOf({ rule, isProposed: isNew }: Waiting, draft: EntryDraft): RetireResult {
  const lagMs = draft.outlookOf(rule)?.lagMs;
  return { outcome: 'retired', isNew, ...(lagMs !== undefined && { lagMs }) };
}

function previewIn(draft: EntryDraft, rule: Retirement): RetireResult {
  const verdict = draft.add(rule);
  return typeof verdict === 'boolean' ? { outcome: 'dry-run', mark: draft.outlookOf(rule) } : verdict;
}

const NO_MAJORITY = refused(503, 'The members did not answer in time. This request retired nothing: send it again.');
const STOPPED = refused(
  503,
  'This member stops, or the members are changing. This request retired nothing: send it again.',
);
const BUSY = refused(
  429,
  'Too many requests to retire are waiting. This one retired nothing: send it again after a pause.',
);
