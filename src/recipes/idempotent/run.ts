import type { Registers } from '../../index.ts';
import { sentenceOfLoss } from '../results.ts';
import { InProgressError, KeyReusedError, ResultNotKeptError } from './errors.ts';
import { fingerprintOf } from './fingerprint.ts';
import { ensureKeepRule } from './keep-rule.ts';
import { type ClaimStep, holdLease, leaseLeftMs } from './lease.ts';
import {
  badOption,
  type IdempotencyOptions,
  type IdempotentOutcome,
  type IdempotentRun,
  parseSettings,
} from './options.ts';
import { chainOf } from './periods.ts';
import { type Step, Steps } from './steps.ts';

/**
 * Runs a handler for an idempotency key, in one of all calls with that key. The others get its result. If the runner
 * dies or throws, a later call takes over once the lease has ended.
 *
 * A runner that is only slow is taken over too, so fence its effects with `attempt`, or deduplicate them by `id`.
 * @param handler Its result is JSON, a Uint8Array or undefined, a little under 64 KiB at most.
 * @throws InProgressError if there is no result after `waitMs`.
 * @throws KeyReusedError if the key was used with another payload.
 * @throws ResultNotKeptError if no register can hold the result.
 * @throws RetiredError if the key has expired, or its scope is retired. An earlier call may have run the handler.
 * @throws the errors of the handler, and of `Registers.write`. Calling again is safe.
 * @example
 * const { result } = await runIdempotent(registers, { scope: 'payments', caller, key, payload }, ({ id }) => pay(id));
 */
export async function runIdempotent<Result>(
  registers: Registers,
  options: IdempotencyOptions,
  handler: (run: IdempotentRun) => Result | Promise<Result>,
): Promise<IdempotentOutcome<Result>> {
  const settings = parseSettings(options);
  const { caller, key, payload } = options;
  if (typeof caller !== 'string') throw badOption('caller', 'a string that identifies the caller');
  if (typeof key !== 'string' || key === '') throw badOption('key', 'a string that is not empty');
  if (typeof handler !== 'function') throw badOption('handler', 'a function');
  const { scope, keep } = settings;
  const [id, fingerprint] = await Promise.all([fingerprintOf([scope, caller, key]), fingerprintOf(payload)]);
  if (keep !== undefined) await ensureKeepRule(registers, scope, keep);
  const name = keep === undefined ? `${scope}.${id}` : await chainOf(registers, { scope, keep, key, id });
  const steps = new Steps(registers, name);
  return (await new Call(steps, { ...settings, id, fingerprint, handler }).outcome()) as IdempotentOutcome<Result>;
}

interface CallOptions extends ReturnType<typeof parseSettings> {
  readonly id: string;
  readonly fingerprint: string;
  readonly handler: (run: IdempotentRun) => unknown;
}

/** The least time in which the write of a result is retried, also after the lease. */
const END_MS_MIN = 1_000;

/** One call, which walks along the steps of its key. It runs the handler at most once. */
class Call {
  readonly #steps: Steps;
  readonly #options: CallOptions;
  #attempt = 0;
  #hasRun = false;
  /** The end of the lease that this call last asked for, and of its wait, by `performance.now()`. */
  #leaseEndMs = 0;
  #waitEndMs: number | undefined;

  constructor(steps: Steps, options: CallOptions) {
    this.#steps = steps;
    this.#options = options;
  }

  async outcome(): Promise<IdempotentOutcome<unknown>> {
    const { id, fingerprint } = this.#options;
    let step = await this.#claim(1);
    if (step.type !== 'claim' || step.fingerprint !== fingerprint) {
      throw new KeyReusedError(
        `The idempotency key of ${this.#steps.name} was used with another payload, so the handler did not run. Use a new key for each request.`,
      );
    }
    while (step.type !== 'result') step = await this.#after(step);
    return { result: step.result, isReplay: !step.isOurs, attempt: this.#attempt, id };
  }

  async #after(step: Exclude<Step, { type: 'result' }>): Promise<Step> {
    switch (step.type) {
      case 'claim':
        this.#attempt = step.attempt;
        return step.isOurs ? await this.#run(step) : await this.#follow(step);
      case 'released':
        return this.#hasRun ? await this.#follow(step) : await this.#claim(step.number + 1);
      case 'not-kept':
        throw new ResultNotKeptError(
          `The handler for ${this.#steps.name} ran, and is not run again. ${sentenceOfLoss(step.reason)}`,
        );
    }
  }

  #claim(number: number): Promise<Step> {
    const { fingerprint, leaseMs } = this.#options;
    this.#leaseEndMs = performance.now() + leaseMs;
    const attempt = this.#attempt + 1;
    return this.#steps.note(number, { type: 'claim', attempt, fingerprint, startedMs: Date.now(), leaseMs });
  }

  /** Runs the handler. Returns the next step: its result, or the claim of a successor. */
  async #run(claim: ClaimStep): Promise<Step> {
    const { handler, id } = this.#options;
    const next = claim.number + 1;
    this.#hasRun = true;
    this.#waitEndMs = undefined;
    const letGo = holdLease(this.#steps, claim, this.#leaseEndMs);
    const run = async () => await handler({ attempt: claim.attempt, id });
    const end = (result: unknown) =>
      this.#steps.end(next, result, Math.max(this.#leaseEndMs, performance.now() + END_MS_MIN));
    return await run()
      .then(end, (error: unknown) => this.#fail(next, error))
      .finally(letGo);
  }

  /** Throws the error of the handler, unless it was taken over: then fencing may be the cause, and another has the result. */
  async #fail(next: number, error: unknown): Promise<Step> {
    const found = this.#options.releaseOnError ? this.#steps.note(next, { type: 'released' }) : this.#steps.find(next);
    const step = await found.catch(() => undefined);
    if (step === undefined || step.isOurs) throw error;
    return step;
  }

  /** Waits for the step after that of another call, and takes over if the lease ends first. */
  async #follow(step: Step): Promise<Step> {
    const number = step.number + 1;
    this.#waitEndMs ??= performance.now() + this.#options.waitMs;
    let next = await this.#steps.find(number);
    while (next === undefined) {
      const mayTakeOver = step.type === 'claim' && !this.#hasRun;
      const leaseMs = mayTakeOver ? await leaseLeftMs(this.#steps, step) : Number.POSITIVE_INFINITY;
      if (leaseMs === 0) return await this.#claim(number);
      const waitMs = this.#waitEndMs - performance.now();
      if (waitMs <= 0) {
        throw new InProgressError(
          `Attempt ${this.#attempt} of ${this.#steps.name} has no result yet. Call again later with the same key.`,
        );
      }
      next = await this.#steps.waitFor(number, Math.min(leaseMs, waitMs));
    }
    return next;
  }
}
