import type { RecordedEvent } from '../../common/formats/recording.ts';
import type { Sample } from '../../common/formats/trace.ts';
import type { MemberId } from '../../protocol/ballot.ts';

/**
 * Converts the times of members to a shared clock. Their clocks differ, but no message arrives before it was sent. So
 * a clock is shifted only if its times contradict that, and then so that the fastest messages in both directions take
 * equally long.
 */
class Clocks {
  readonly #offsetsMs = new Map<MemberId, number>();
  /** The minimum delay from one member to another, by their own clocks. */
  readonly #minDelayMs = new Map<string, number>();

  /** Converts a time of a member to the shared one. */
  toShared(member: MemberId, atMs: number): number {
    return atMs + (this.#offsetsMs.get(member) ?? 0);
  }

  /** Records when a message was sent and received, by the clocks of its two ends. */
  onMessage(from: MemberId, sentMs: number, to: MemberId, receivedMs: number): void {
    const route = `${from} ${to}`;
    const least = Math.min(receivedMs - sentMs, this.#minDelayMs.get(route) ?? Number.POSITIVE_INFINITY);
    this.#minDelayMs.set(route, least);
    if (this.toShared(to, receivedMs) >= this.toShared(from, sentMs)) return;
    const back = this.#minDelayMs.get(`${to} ${from}`) ?? -least;
    this.#offsetsMs.set(to, (this.#offsetsMs.get(from) ?? 0) + (back - least) / 2);
  }
}

/** The time for which one end of a message waits for the other. */
const WAIT_MS = 5_000;

type Out = Extract<Sample, { type: 'out' }>;
type In = Extract<Sample, { type: 'in' }>;

/** A sent message without its arrival. */
interface Sent {
  readonly id: string;
  readonly key: string;
  readonly from: MemberId;
  readonly to: MemberId;
  /** By the clock of the sender. */
  readonly sentMs: number;
  readonly message: Out['message'];
  isLost: boolean;
}

/** Combines the two ends of each message, as two members have reported them. */
export class Meeting {
  readonly clocks = new Clocks();
  #sent: Sent[] = [];
  /** The arrivals without their messages, by a key that both ends have. */
  readonly #arrivals = new Map<string, number[]>();
  #messages = 0;

  onSent(from: MemberId, { atMs, to, message }: Out): void {
    for (const one of to) {
      this.#messages += 1;
      const key = keyOf(from, one, message);
      this.#sent.push({ id: `${this.#messages}`, key, from, to: one, sentMs: atMs, message, isLost: false });
    }
  }

  onReceived(to: MemberId, { atMs, from, message }: In): void {
    const key = keyOf(from, to, message);
    this.#arrivals.set(key, [...(this.#arrivals.get(key) ?? []), atMs]);
  }

  /**
   * Returns the messages up to a time. One without an arrival is lost if its recipient has been silent since. If the
   * recipient has reported since, the message was not in its sample, and is left out.
   */
  upTo(horizonMs: number, heardMs: (member: MemberId) => number): RecordedEvent[] {
    const events: RecordedEvent[] = [];
    this.#sent = this.#sent.filter((sent) => {
      const atMs = this.clocks.toShared(sent.from, sent.sentMs);
      if (atMs > horizonMs) return true;
      const receivedMs = this.#arrivalOf(sent.key);
      if (receivedMs !== undefined) {
        events.push(...this.#met(sent, receivedMs));
        return false;
      }
      if (!sent.isLost && heardMs(sent.to) < atMs) {
        sent.isLost = true;
        // The time of the loss is unknown. The message may still arrive, if a member was paused.
        events.push(sentEvent(sent, atMs), { atMs: atMs + 1, type: 'lost', id: sent.id });
      }
      return atMs > horizonMs - (sent.isLost ? 12 * WAIT_MS : WAIT_MS);
    });
    this.#forget(horizonMs);
    return events;
  }

  #met(sent: Sent, arrivedMs: number): RecordedEvent[] {
    const { id, from, to, sentMs, isLost } = sent;
    this.clocks.onMessage(from, sentMs, to, arrivedMs);
    const received: RecordedEvent = { atMs: this.clocks.toShared(to, arrivedMs), type: 'received', id };
    return isLost ? [received] : [sentEvent(sent, this.clocks.toShared(from, sentMs)), received];
  }

  #arrivalOf(key: string): number | undefined {
    const [first, ...others] = this.#arrivals.get(key) ?? [];
    if (others.length === 0) this.#arrivals.delete(key);
    else this.#arrivals.set(key, others);
    return first;
  }

  /** Removes arrivals of messages that nobody reported as sent. */
  #forget(horizonMs: number): void {
    for (const [key, [first = 0]] of this.#arrivals) if (first < horizonMs - WAIT_MS) this.#arrivals.delete(key);
  }
}

function sentEvent({ id, from, to, message }: Sent, atMs: number): RecordedEvent {
  return { atMs, type: 'sent', id, from, to, message };
}

/** Returns the key of a message. Both ends describe it in the same way. */
function keyOf(from: MemberId, to: MemberId, message: Out['message']): string {
  return JSON.stringify([from, to, message]);
}
