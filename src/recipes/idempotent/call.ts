import { LRUCache } from 'lru-cache';
import { BadInputError, type Registers, UnknownOutcomeError } from '../../index.ts';
import { clientOf } from '../doubles.ts';
import { afterEffect, mayPass } from '../outages.ts';
import { sentenceOfLoss } from '../results.ts';
import { retirementIn } from '../retired.ts';
import { firstChainOf, type KeyedRequest } from './chains.ts';
import { InProgressError, KeyReusedError, ResultNotKeptError } from './errors.ts';
import { isBytes, isSameRequest } from './fingerprint.ts';
import { HeldLease } from './held-lease.ts';
import { type ClaimStep, leaseLeftMs, newLease } from './lease.ts';
import { type IdempotentOutcome, type IdempotentRun, runOf, type Settings } from './options.ts';
import { type Chain, forwardTo, type Step, Steps } from './steps.ts';

interface CallRequest<Result = unknown> extends KeyedRequest {
  readonly handler: (run: IdempotentRun, lease: HeldLease) => Result | Promise<Result>;
  /** Returns whether an error of the handler frees the key, also without `releaseOnError`. */
  readonly releases?: (error: unknown) => boolean;
}

/** Does the work of `runIdempotent`, with checked arguments. */
export async function call<Result>(
  registers: Registers,
  settings: Settings,
  request: CallRequest<Result>,
): Promise<IdempotentOutcome<Result>> {
  const steps = new Steps(registers, await firstChainOf(registers, settings, request));
  return (await new KeyedCall(steps, settings, request).outcome()) as IdempotentOutcome<Result>;
}

/** The least time in which the write of a result is retried, however short the lease is. */
const END_MS_MIN = 1_000;
const RELEASED = { type: 'released' } as const;

/**
 * The ends of attempts that this process could not write, by the id of their claim's write. The next call that meets
 * such a claim writes its end, and so neither waits for the lease nor runs the handler again.
 */
const unwritten = new LRUCache<string, typeof RELEASED | { readonly type: 'result'; readonly result: unknown }>({
  max: 1_000,
});

/** One call, which walks along the steps of its key. It runs the handler at most once. */
class KeyedCall {
  readonly #settings: Settings;
  readonly #request: CallRequest;
  /** The chains that this call has left. */
  readonly #left: string[] = [];
  #steps: Steps;
  /** Whether the present chain is for the request of this call. */
  #isSame = true;
  #attempt = 0;
  #hasRun = false;
  /** The beginning of the lease that this call last asked for, and the end of its wait, by `performance.now()`. */
  #claimedMs = 0;
  #waitEndMs: number | undefined;

  constructor(steps: Steps, settings: Settings, request: CallRequest) {
    this.#steps = steps;
    this.#settings = settings;
    this.#request = request;
  }

  async outcome(): Promise<IdempotentOutcome<unknown>> {
    let step = await this.#claim(1);
    for (;;) {
      if (step.type === 'foreign') throw step.error;
      if (step.number === 1) this.#isSame = step.type === 'claim' && isSameRequest(step, this.#request);
      if (step.type === 'claim') step = await this.#afterClaim(step);
      else if (step.type === 'released') step = await this.#afterRelease(step);
      else if (!this.#isSame) throw this.#reused();
      else if (step.type === 'result') break;
      else throw this.#notKept(step.reason);
    }
    return { result: step.result, isReplay: !step.isOurs, attempt: this.#attempt, id: this.#steps.id };
  }

  async #afterClaim(claim: ClaimStep): Promise<Step> {
    if (claim.forward !== undefined) return await this.#enter(claim.forward);
    this.#attempt = claim.attempt;
    if (claim.isOurs) return await this.#run(claim);
    const next = claim.number + 1;
    const end = unwritten.get(claim.winner);
    if (end !== undefined) {
      const step = await (end.type === 'result' ? this.#endLate(next, end.result) : this.#steps.note(next, end));
      unwritten.delete(claim.winner);
      return { ...step, isOurs: false };
    }
    if (this.#isSame) return await this.#follow(next, claim);
    return (await this.#steps.find(next)) ?? Promise.reject(this.#reused());
  }

  /**
   * Claims a released key. A call with a different payload starts a new chain, so that a retry of the first call never
   * gets its result.
   */
  #afterRelease({ number }: Step): Promise<Step> {
    if (this.#hasRun) return this.#follow(number + 1);
    if (this.#isSame) return this.#claim(number + 1);
    const { name, id } = this.#steps;
    const own = { name: `${name.replace(/-\d+$/, '')}-${this.#attempt + 1}`, id };
    return this.#steps.note(number + 1, forwardTo(own, this.#request));
  }

  #enter(chain: Chain): Promise<Step> {
    this.#left.push(this.#steps.name);
    if (this.#left.includes(chain.name)) {
      throw new BadInputError(`The handler did not run: two scopes name each other as earlier, at ${chain.name}.`);
    }
    this.#steps = new Steps(this.#steps.registers, chain);
    return this.#hasRun ? this.#follow(1) : this.#claim(1);
  }

  async #claim(number: number): Promise<Step> {
    const { fingerprint, alias, raw } = this.#request;
    const lease = newLease(this.#settings);
    const claim = { type: 'claim', attempt: this.#attempt + 1, fingerprint, alias, raw, ...lease } as const;
    const opId = crypto.randomUUID();
    this.#claimedMs = performance.now();
    try {
      return await this.#steps.note(number, claim, opId);
    } catch (error) {
      if (UnknownOutcomeError.is(error)) unwritten.set(opId, RELEASED);
      throw error;
    }
  }

  /** Runs the handler. Returns the next step: its result, or the claim of a successor. */
  async #run(claim: ClaimStep): Promise<Step> {
    this.#hasRun = true;
    this.#waitEndMs = undefined;
    const lease = new HeldLease(this.#steps, claim, this.#claimedMs);
    const run = async () => await this.#request.handler(runOf(claim.attempt, this.#steps.id, lease), lease);
    return await run()
      .then(
        (result) => this.#end(claim, result, lease),
        (error: unknown) => this.#fail(claim, error),
      )
      .finally(() => lease.letGo());
  }

  /** Writes the result. The runner also gets one that no register can hold, or whose key has expired meanwhile. */
  async #end({ number, winner }: ClaimStep, result: unknown, lease: HeldLease): Promise<Step> {
    // It counts from now, because a slow handler has used up its first lease, and its result is no less needed.
    const untilMs = performance.now() + Math.max(this.#settings.leaseMs, END_MS_MIN);
    try {
      const step = await this.#steps.end(number + 1, result, untilMs);
      if (step.type !== 'not-kept' || !step.isOurs) return step;
    } catch (error) {
      if (retirementIn(error) === undefined) {
        unwritten.set(winner, { type: 'result', result });
        // Other processes do not know the result, and would run the handler again.
        if (mayPass(error)) lease.keepFor(this.#steps.end(number + 1, result, lease.untilMs, false));
        throw this.#afterRun(error);
      }
    }
    return {
      type: 'result',
      result: await storedFormOf(this.#steps, result),
      number: number + 1,
      winner,
      isOurs: true,
    };
  }

  /** Writes the result of an earlier call. */
  #endLate(number: number, result: unknown): Promise<Step> {
    return this.#steps.end(number, result, 0).catch((error: unknown) => Promise.reject(this.#afterRun(error)));
  }

  /** Throws the error of the handler, unless it was taken over: then fencing may be the cause, and another has the result. */
  async #fail({ number, winner }: ClaimStep, error: unknown): Promise<Step> {
    const isReleased = this.#settings.releaseOnError || this.#request.releases?.(error);
    const found = isReleased ? this.#steps.note(number + 1, RELEASED) : this.#steps.find(number + 1);
    const step = await found.catch(() => undefined);
    if (step === undefined && isReleased) unwritten.set(winner, RELEASED);
    if (step === undefined || step.isOurs) throw error;
    return step;
  }

  /** Waits for a step of another call, and takes over if the lease of the claim before it ends first. */
  async #follow(number: number, claim?: ClaimStep): Promise<Step> {
    try {
      return await this.#waitOrTakeOver(number, claim);
    } catch (error) {
      throw this.#hasRun ? this.#afterRun(error) : error;
    }
  }

  async #waitOrTakeOver(number: number, claim?: ClaimStep): Promise<Step> {
    this.#waitEndMs ??= performance.now() + this.#settings.waitMs;
    let next = await this.#steps.find(number);
    while (next === undefined) {
      const mayTakeOver = claim !== undefined && !this.#hasRun;
      const leaseMs = mayTakeOver ? await leaseLeftMs(this.#steps, claim) : Number.POSITIVE_INFINITY;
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

  #afterRun(error: unknown): unknown {
    return afterEffect(error, `The handler for ${this.#steps.name} ran, but its result may not be stored yet.`);
  }

  #reused(): KeyReusedError {
    return new KeyReusedError(
      `The idempotency key of ${this.#steps.name} was used with another payload, so the handler did not run. Use a new key for each request.`,
    );
  }

  #notKept(reason: string): ResultNotKeptError {
    return new ResultNotKeptError(
      `The handler for ${this.#steps.name} ran, and is not run again. ${sentenceOfLoss(reason)}`,
    );
  }
}

/** Returns a result that was not stored as a read would have returned it, or as it is if it cannot be encoded. */
async function storedFormOf({ registers, name }: Steps, result: unknown): Promise<unknown> {
  const client = clientOf(registers);
  if (client === undefined || isBytes(result)) return result;
  const converted = async () => {
    const bytes = await client.encodeExactly(name, { result }, { mayConvert: true });
    return (JSON.parse(new TextDecoder().decode(bytes)) as { result?: unknown }).result;
  };
  return await client
    .encodeExactly(name, { result })
    .then(() => result, converted)
    .catch(() => result);
}
