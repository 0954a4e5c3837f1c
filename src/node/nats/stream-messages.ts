import type { Msg } from 'nats';
import { JETSTREAM_CODES } from '../../common/contract/jetstream-codes.ts';
import { jsonIn } from '../../common/contract/json-bytes.ts';
import type { Refusable, StreamApi } from './stream-api.ts';

/*
 * A direct get is cheap, but any replica may answer it, and so may any mirror of the stream. An answer with a message names
 * its stream, and counts only if that is ours. "No message" names none, so the stream's leader is asked to confirm it.
 *
 * Until the leader has answered, and while it is away, a member repeats the direct get instead, and each time NATS
 * picks at random who answers. A wrong "no message" then costs a needless publication, or leaves a retired decision in the
 * stream. It never removes one.
 */

const NO_MESSAGE = 404;
/** Without the leader, the tries before "no message" counts: at first, and once an answer has named another stream. */
const DIRECT_TRIES = 16;
const CONTESTED_TRIES = 256;
/** The pause before a leader that gave no answer is asked again. NATS logs each request that it denies. */
const PROBE_AGAIN_MS = 600_000;

/** A message of the stream, without its value. */
export interface Found {
  readonly subject: string;
  readonly sequence: number;
  readonly bytes: number;
  /** The time at which it was stored, as digits. */
  readonly stamp: string;
}

type Wanted = { readonly last_by_subj: string } | { readonly seq: number; readonly next_by_subj: string };

/** Looks messages up in the stream of decisions itself, whichever mirrors it has. */
export class StreamMessages {
  readonly #api: StreamApi;
  #hasLeader = false;
  #triesMax = DIRECT_TRIES;
  #probeDueMs = Number.NEGATIVE_INFINITY;

  constructor(api: StreamApi) {
    this.#api = api;
  }

  /** Finds out in the background whether the leader answers this member. Call it when the stream is known to exist. */
  probe(): void {
    if (this.#hasLeader || performance.now() < this.#probeDueMs) return;
    this.#probeDueMs = performance.now() + PROBE_AGAIN_MS;
    this.#askLeader({ seq: Number.MAX_SAFE_INTEGER, next_by_subj: '>' }).catch(() => undefined);
  }

  /** @throws if neither a replica of the stream nor its leader gave an answer. */
  async find(wanted: Wanted): Promise<Found | undefined> {
    let isDisputed = true;
    for (let tries = 0; tries < this.#triesMax; tries += 1) {
      const { headers, data } = await this.#askDirectly(wanted);
      if (headers?.get('Nats-Stream') === this.#api.name) {
        const [subject, sequence] = [headers.get('Nats-Subject'), Number(headers.get('Nats-Sequence'))];
        return { subject, sequence, bytes: data.length, stamp: stampOf(headers.get('Nats-Time-Stamp')) };
      }
      if (this.#hasLeader) return await this.#askLeader(wanted);
      // A message after "no message" shows no mirror: it may have been stored between the two tries.
      if (headers?.code === NO_MESSAGE) isDisputed = false;
      else if (headers?.get('Nats-Stream')) this.#triesMax = CONTESTED_TRIES;
      else throw new Error(`JetStream did not return a message: ${headers?.description}`);
    }
    if (!isDisputed) return undefined;
    throw new Error(
      `Only a mirror answers for the stream of decisions. ${this.#api.permit(`STREAM.MSG.GET.${this.#api.name}`)}`,
    );
  }

  #askDirectly(wanted: Wanted): Promise<Msg> {
    const verb = `DIRECT.GET.${this.#api.name}`;
    if ('seq' in wanted) return this.#api.askInBatch(verb, wanted);
    return this.#api.askInBatch(`${verb}.${wanted.last_by_subj}`, undefined, `${verb}.>`);
  }

  async #askLeader(wanted: Wanted): Promise<Found | undefined> {
    type Answer = { readonly message?: { subject: string; seq: number; time: string; data?: string } };
    const answer = await this.#api.askInBatch(`STREAM.MSG.GET.${this.#api.name}`, wanted).catch((error: unknown) => {
      // A leader that has answered before is probably just away.
      if (this.#hasLeader) this.#probeDueMs = Number.NEGATIVE_INFINITY;
      this.#hasLeader = false;
      throw error;
    });
    this.#hasLeader = true;
    const { message, error }: Answer & Refusable = Object(jsonIn(answer.data));
    if (message !== undefined) {
      const { subject, seq: sequence, data = '', time } = message;
      return { subject, sequence, bytes: Buffer.byteLength(data, 'base64'), stamp: stampOf(time) };
    }
    if (error?.err_code === JETSTREAM_CODES.messageNotFound) return undefined;
    throw new Error(`JetStream did not return a message: ${error?.description}`);
  }
}

/** Releases of the server write the same time with other separators, and with or without a zone of zeros. */
function stampOf(time: string): string {
  return time.replace(/\D/g, '').replace(/0+$/, '');
}
