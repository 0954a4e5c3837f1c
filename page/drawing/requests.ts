import type { RecordedEvent } from '../recording.ts';
import type { History } from './history.ts';

type Called = Extract<RecordedEvent, { type: 'called' }>;

/** A write or a read of a client, however often it was sent. */
export interface Request extends Omit<Called, 'type'> {
  /** Undefined while it waits. */
  readonly outcome: string | undefined;
  /** The value that it was answered with. */
  readonly answer: string | undefined;
}

interface Attempt {
  readonly called: Called;
  /** The attempts of its request, and those of the same request before it. */
  readonly attempts: Attempt[];
  readonly earlier: Attempt[];
  outcome?: string;
  answer?: string | undefined;
}

const SETTLED: readonly (string | undefined)[] = ['won', 'lost', 'decided', 'empty'];
const IN_DOUBT = { write: 'unknown', read: 'unavailable' } as const;
/** How far the clocks of the page and a member may differ. */
const SKEW_MS_MAX = 1_000;

/** Gathers the attempts that members report into the requests that clients made. */
export class Requests {
  /** The attempts of each request. The request with the latest attempt is last. */
  readonly #requests = new Set<Attempt[]>();
  readonly #latest = new Map<string, Attempt[]>();
  readonly #unanswered = new Map<string, Attempt>();

  get all(): Request[] {
    return Array.from(this.#requests).flatMap((attempts) => requestOf(attempts) ?? []);
  }

  take(event: RecordedEvent): void {
    if (event.type === 'called') this.#add(event);
    if (event.type === 'returned') {
      const attempt = this.#unanswered.get(event.id);
      if (attempt !== undefined) this.#pair(Object.assign(attempt, { outcome: event.outcome, answer: event.value }));
      this.#unanswered.delete(event.id);
    }
    // No report may ever tell how the attempts at this member ended.
    if (event.type === 'state' && event.state !== 'serving' && event.state !== 'draining') {
      for (const attempt of this.#unanswered.values()) {
        if (attempt.called.member === event.member) attempt.outcome = IN_DOUBT[attempt.called.operation];
      }
    }
  }

  #add(called: Called): void {
    const { id, operation, register, value, opId } = called;
    const key = JSON.stringify([operation, register, value, opId]);
    const earlier = this.#latest.get(key) ?? [];
    // Without an operation id, only a request that is still open can be the one that is sent again.
    const attempts = opId === undefined && earlier.some(isSettled) ? [] : earlier;
    const attempt = { called, attempts, earlier };
    attempts.push(attempt);
    this.#latest.set(key, attempts);
    this.#unanswered.set(id, attempt);
    this.#requests.delete(attempts);
    this.#requests.add(attempts);
  }

  /** The page and a member both report a read of the page, each by its own clock. So one can end before the other begins. */
  #pair(attempt: Attempt): void {
    const { attempts, earlier } = attempt;
    const [other] = earlier;
    if (other === undefined || earlier.length > 1 || attempts.length > 1 || !isOneCall(other, attempt)) return;
    this.#requests.delete(earlier);
    // The first attempt names the client.
    attempts.splice(isOfPage(other) ? 0 : 1, 0, other);
  }
}

function isOfPage({ called }: Attempt): boolean {
  return called.member === undefined;
}

function isOneCall(first: Attempt, second: Attempt): boolean {
  const isSameAnswer = first.outcome === second.outcome && first.answer === second.answer;
  return isSameAnswer && isOfPage(first) !== isOfPage(second) && second.called.atMs - first.called.atMs < SKEW_MS_MAX;
}

function isSettled({ outcome }: Attempt): boolean {
  return SETTLED.includes(outcome);
}

/** One settled attempt settles the request. A refusal says nothing about the other attempts, so it counts last. */
function requestOf(attempts: readonly Attempt[]): Request | undefined {
  const [first] = attempts;
  if (first === undefined) return undefined;
  const { outcome, answer } =
    attempts.find(isSettled) ??
    attempts.find((one) => one.outcome === undefined) ??
    attempts.find((one) => one.outcome !== 'refused') ??
    first;
  return { ...first.called, outcome, answer };
}

/** Finds the latest requests of a recording, the last one first. */
export function requestsIn({ events }: History, requestsMax: number): Request[] {
  const requests = new Requests();
  for (const event of events) requests.take(event);
  return requests.all.slice(-requestsMax).reverse();
}
