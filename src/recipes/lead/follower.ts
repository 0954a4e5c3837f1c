import type { Election } from './election.ts';
import { race, sleep } from './tasks.ts';

/*
 * Decides when to run for election. A wrong decision costs a change of leader, and never lets two of them work.
 *
 * NATS answers a ping with "nobody" once the leader's connection has closed. A few of those show a death, and leave a
 * leader whose NATS server has died the time to reach another. Silence may be trouble in the network, so it must last
 * for most of a lease. All these times are counted in pings, so a follower that was paused suspects nobody.
 *
 * A leader that is only out of reach looks dead too, and then sees its successor as dead in turn. So a leader that was
 * deposed distrusts pings until one is answered: before it runs, it asks the new leader through the registers. That
 * costs two writes per lease until the partition ends.
 */

const PAUSE_MS_MAX = 200;
const TIMEOUT_MS_MAX = 1_000;
const NOBODIES_FOR_DEATH = 3;
/** One ping can be under way when the leader dies. After more silence, "nobody" may mean that it is reconnecting. */
const SILENCES_FOR_DEATH_MAX = 1;
const SILENT_SHARE_OF_LEASE = 2 / 3;
const LOOKS_FOR_QUESTIONS_A_LEASE = 4;

/** A candidate while another one leads. */
export class Follower {
  readonly #election: Election;
  #trustsPings = true;

  constructor(election: Election) {
    this.#election = election;
  }

  distrustPings(): void {
    this.#trustsPings = false;
  }

  /** Waits until the leader of an epoch has resigned, or seems to be gone. */
  async untilVacant(epoch: number, stop: AbortSignal | undefined): Promise<void> {
    const untilGone = async (signal: AbortSignal) => {
      const leaseMs = (await this.#election.leaseMsOf(epoch, signal)) ?? this.#election.leaseMs;
      do await this.#untilUnheard(epoch, leaseMs, signal);
      while (!this.#trustsPings && (await this.#answersQuestion(epoch, leaseMs, signal)));
    };
    await race(stop, untilGone, (signal) => this.#election.untilEnded(epoch, signal));
  }

  async #untilUnheard(epoch: number, leaseMs: number, signal: AbortSignal): Promise<void> {
    const pauseMs = Math.min(PAUSE_MS_MAX, leaseMs / 20);
    const timeoutMs = Math.min(TIMEOUT_MS_MAX, Math.ceil(leaseMs / 5));
    let missed = { nobody: 0, silent: 0 };
    for (;;) {
      const outcome = await this.#election.ping(epoch, timeoutMs, signal);
      if (outcome === 'answered') {
        missed = { nobody: 0, silent: 0 };
        this.#trustsPings = true;
      } else missed[outcome] += 1;
      const { nobody, silent } = missed;
      if (nobody >= NOBODIES_FOR_DEATH && silent <= SILENCES_FOR_DEATH_MAX) return;
      if (nobody * pauseMs + silent * (pauseMs + timeoutMs) >= leaseMs * SILENT_SHARE_OF_LEASE) return;
      await sleep(pauseMs, signal);
    }
  }

  async #answersQuestion(epoch: number, leaseMs: number, signal: AbortSignal): Promise<boolean> {
    const number = await this.#election.nextQuestion(epoch, signal);
    await this.#election.note(epoch, `asked-${number}`, signal);
    await sleep(leaseMs, signal);
    return await this.#election.has(epoch, `alive-${number}`, signal);
  }
}

/** Answers the questions of followers, as the leader of an epoch, until the signal aborts. */
export async function answerQuestions(election: Election, epoch: number, signal: AbortSignal): Promise<never> {
  for (let number = 1; ; number += 1) {
    do await sleep(election.leaseMs / LOOKS_FOR_QUESTIONS_A_LEASE, signal);
    while (!(await election.has(epoch, `asked-${number}`, signal)));
    await election.note(epoch, `alive-${number}`, signal);
  }
}
