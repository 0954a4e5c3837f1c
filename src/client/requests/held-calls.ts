import type { Call } from './attempt.ts';

/** The number of first tokens that are remembered as failed. Beyond it, all are forgotten. */
const FAILED_MAX = 1_000;

interface Lane {
  /** Undefined for the calls that have none. */
  readonly token: string | undefined;
  calls: Call[];
}

/** Removes a call from those of a lane. */
type Take = (calls: Call[]) => Call | undefined;

const takeOldest: Take = (calls) => calls.shift();
/** The newest call has the most time to hear its answer. */
const takeNewest: Take = (calls) => calls.pop();

/**
 * A fair queue of calls. Retries get every second turn. First attempts have a lane for each first token: the lanes take
 * turns, and a new one goes first, unless its token has failed. So the calls for a few tokens of a stalled group cannot
 * keep those for a healthy one waiting.
 */
export class HeldCalls {
  readonly #lanes = new Map<string | undefined, Lane>();
  readonly #retries: Lane = { token: undefined, calls: [] };
  /** The tokens that have had no answer since a request of theirs failed, each with the number of its last repeat. */
  readonly #failed = new Map<string | undefined, number>();
  #repeats = 0;
  #isTurnOfRetries = false;
  /** The last one has the next turn. Some may be empty. */
  #turns: Lane[] = [];
  #size = 0;

  get size(): number {
    return this.#size;
  }

  /** Returns whether a call would be the first in its lane. */
  isFirst({ isRetry, token }: Call): boolean {
    return !isRetry && !this.#lanes.get(token)?.calls.length;
  }

  hasFailed(token: string | undefined): boolean {
    return this.#failed.has(token);
  }

  noteFailure(token: string | undefined): void {
    if (this.#failed.size >= FAILED_MAX) this.#failed.clear();
    if (!this.hasFailed(token)) this.#failed.set(token, 0);
  }

  noteAnswer(token: string | undefined): void {
    this.#failed.delete(token);
  }

  add(call: Call): void {
    (call.isRetry ? this.#retries : this.#laneOf(call.token)).calls.push(call);
    this.#size += 1;
  }

  /** Removes the oldest call of the lane whose turn it is. */
  takeOldestInTurn(): Call | undefined {
    return this.#takeInTurn(takeOldest, takeOldest);
  }

  /** Removes the newest call of the token whose turn it is. It passes over the retries that fail a condition. */
  takeProbe(mayRetry: (call: Call) => boolean): Call | undefined {
    return this.#takeInTurn(takeNewest, (retries) => {
      const tokens = retries.filter(mayRetry).map(({ token }) => token);
      if (tokens.length === 0) return undefined;
      const token = this.#chooseRepeat(tokens);
      const at = retries.findLastIndex((call) => call.token === token && mayRetry(call));
      return retries.splice(at, 1)[0];
    });
  }

  /** Removes the oldest first attempt of a token, out of turn. */
  takeOf(token: string): Call | undefined {
    const lane = this.#lanes.get(token);
    return lane && this.#takeFrom(lane, takeOldest);
  }

  /** Removes the calls that meet a condition, and returns them. */
  takeAll(isTaken: (call: Call) => boolean): Call[] {
    const all = [this.#retries, ...this.#turns];
    const taken = all.flatMap(({ calls }) => calls.filter(isTaken));
    for (const lane of all) lane.calls = lane.calls.filter((call) => !isTaken(call));
    for (const { token, calls } of this.#turns) if (calls.length === 0) this.#lanes.delete(token);
    this.#turns = this.#turns.filter(({ calls }) => calls.length > 0);
    this.#size -= taken.length;
    return taken;
  }

  /**
   * Chooses alternately the token whose last repeat is longest ago, and that of a random call. So neither one token with
   * many calls nor many tokens with one call each get all the probes.
   * @param tokens the token of each retry, the newest last.
   */
  #chooseRepeat(tokens: readonly (string | undefined)[]): string | undefined {
    this.#repeats += 1;
    const lastRepeats = tokens.map((token) => this.#failed.get(token) ?? 0);
    const longestAgo = lastRepeats.lastIndexOf(lastRepeats.reduce((a, b) => Math.min(a, b)));
    const token = tokens[this.#repeats % 2 === 1 ? longestAgo : Math.floor(Math.random() * tokens.length)];
    if (this.hasFailed(token)) this.#failed.set(token, this.#repeats);
    return token;
  }

  #laneOf(token: string | undefined): Lane {
    const known = this.#lanes.get(token);
    if (known !== undefined) return known;
    const lane = { token, calls: [] };
    this.#lanes.set(token, lane);
    if (this.hasFailed(token)) this.#turns.unshift(lane);
    else this.#turns.push(lane);
    return lane;
  }

  #takeInTurn(take: Take, takeRetry: Take): Call | undefined {
    this.#isTurnOfRetries = !this.#isTurnOfRetries;
    const retry = this.#isTurnOfRetries ? this.#takeFrom(this.#retries, takeRetry) : undefined;
    if (retry !== undefined) return retry;
    for (let lane = this.#turns.pop(); lane !== undefined; lane = this.#turns.pop()) {
      const call = this.#takeFrom(lane, take);
      if (lane.calls.length > 0) this.#turns.unshift(lane);
      else this.#lanes.delete(lane.token);
      if (call !== undefined) return call;
    }
    return this.#takeFrom(this.#retries, takeRetry);
  }

  #takeFrom({ calls }: Lane, take: Take): Call | undefined {
    const call = take(calls);
    if (call !== undefined) this.#size -= 1;
    return call;
  }
}
