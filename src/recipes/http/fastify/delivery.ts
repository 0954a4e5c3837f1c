import { tagOf } from '../../idempotent/fingerprint.ts';
import { pairsOf } from '../node/response.ts';
import { type Answer, overlaid } from '../responses.ts';
import { takeCookies } from './internals.ts';
import { addCookies, type Done, describesBody, payloadOf, type Reply, responseIn, setHead } from './reply.ts';

/**
 * One response on its way through the `onSend` hooks. It is read before them, because they run again for a replay. It
 * counts only after them, because one of them may still fail, for example to commit a transaction.
 */
export class Delivery {
  readonly outcome: Promise<Answer>;
  /** Continues a response that has passed the hooks, or failed in one. Another answer or an error takes its place. */
  proceed: ((instead?: { readonly answer: Answer } | { readonly error: unknown }) => void) | undefined;
  readonly #reply: Reply;
  readonly #earlierCookies: readonly unknown[];
  #resolve!: (response: Answer) => void;
  #reject!: (error: unknown) => void;
  #read: Answer | undefined;

  constructor(reply: Reply, earlierCookies: readonly unknown[]) {
    this.#reply = reply;
    this.#earlierCookies = earlierCookies;
    this.outcome = new Promise((resolve, reject) => {
      this.#resolve = resolve;
      this.#reject = reject;
    });
  }

  beforeHooks(payload: unknown, done: Done): void {
    const reply = this.#reply;
    addCookies(reply, takeCookies(reply, this.#earlierCookies));
    const pass = (read: Answer) => {
      this.#read = read;
      setHead(reply, read.status, read.headers);
      done(null, payloadOf(read));
    };
    responseIn(reply, payload).then(pass).catch(done);
  }

  async afterHooks(payload: unknown, done: Done): Promise<void> {
    const [reply, read] = [this.#reply, this.#read];
    if (read === undefined) return done();
    const headers = pairsOf(reply.getHeaders());
    const status = tagOf(payload) === 'Response' ? (payload as Response).status : reply.statusCode;
    const refusal = status !== read.status && status >= 400 ? await responseIn(reply, payload) : undefined;
    const added = headers.filter((one) => !read.headers.some(([name, value]) => name === one[0] && value === one[1]));
    const outcome = refusal === undefined ? read : refused(read, refusal);
    this.proceed = (instead) => {
      if (instead !== undefined && 'error' in instead) {
        setHead(reply, 500, read.headers);
        done(instead.error);
      } else if (instead === undefined || instead.answer === outcome) {
        setHead(reply, status, refusal?.headers ?? headers);
        done(null, refusal && payloadOf(refusal));
      } else {
        const kept = added.filter((one) => !describesBody(one) && !['etag', 'location'].includes(one[0]));
        setHead(reply, instead.answer.status, overlaid(kept, instead.answer.headers));
        done(null, payloadOf(instead.answer));
      }
    };
    this.#resolve(outcome);
  }

  fail(error: unknown, done: Done): void {
    this.proceed = () => done();
    this.#reject(error);
  }
}

/** Returns the error that a hook has made of a response. It has no form, so the hooks cannot change its body twice. */
function refused(read: Answer, { status, headers, body }: Answer): Answer {
  const own = read.headers.filter((one) => !describesBody(one));
  return { status, statusText: '', headers: [...own, ...headers.filter(describesBody)], body };
}
