import { tagOf } from '../../idempotent/fingerprint.ts';
import { pairsOf, valuesOf } from '../node/response.ts';
import { type Answer, overlaid } from '../responses.ts';
import { takeCookies } from './internals.ts';
import {
  addCookies,
  type Done,
  describesBody,
  isUnsendable,
  payloadOf,
  type Reply,
  responseIn,
  setHead,
} from './reply.ts';

type Instead = { readonly answer: Answer } | { readonly error: unknown };

/**
 * One response on its way through the `onSend` hooks. It is read before them, because they run again for a replay. It
 * counts only after them, because one of them may still fail, for example to commit a transaction.
 */
export class Delivery {
  readonly outcome: Promise<Answer>;
  /** Whether the response counts as the handler's. */
  readonly isOwn: boolean;
  readonly #reply: Reply;
  readonly #earlierCookies: readonly unknown[];
  readonly #status: number;
  #resolve!: (response: Answer) => void;
  #reject!: (error: unknown) => void;
  #read: Answer | undefined;
  /** Whether the payload is no body unless a hook serializes it. */
  #lacksBody = false;
  #proceed: ((instead?: Instead) => void) | undefined;

  constructor(reply: Reply, earlierCookies: readonly unknown[], isOwn: boolean) {
    this.#reply = reply;
    this.#earlierCookies = earlierCookies;
    this.#status = reply.statusCode;
    this.isOwn = isOwn;
    this.outcome = new Promise((resolve, reject) => {
      this.#resolve = resolve;
      this.#reject = reject;
    });
  }

  get hasReachedHooks(): boolean {
    return this.#read !== undefined;
  }

  /** Whether the response waits for `proceed`. */
  get isHeld(): boolean {
    return this.#proceed !== undefined;
  }

  /** Takes back the status of a second response, which was not sent. */
  resetStatus(): void {
    this.#reply.code(this.#read?.status ?? this.#status);
  }

  beforeHooks(payload: unknown, done: Done): void {
    const reply = this.#reply;
    addCookies(reply, takeCookies(reply, this.#earlierCookies));
    this.#lacksBody = isUnsendable(reply, payload);
    const pass = (read: Answer) => {
      this.#read = read;
      setHead(reply, read.status, read.headers);
      done(null, this.#lacksBody ? payload : payloadOf(read));
    };
    responseIn(reply, payload).then(pass).catch(done);
  }

  afterHooks(payload: unknown, done: Done): void {
    const [reply, read] = [this.#reply, this.#read];
    const status = tagOf(payload) === 'Response' ? (payload as Response).status : reply.statusCode;
    if (read !== undefined && !this.#lacksBody && (status === read.status || status < 400)) this.#hold(read, done);
    else {
      responseIn(reply, payload).then(
        (remade) => this.#hold(read ?? remade, done, remade),
        (error: unknown) => this.fail(error, () => done(error)),
      );
    }
  }

  fail(error: unknown, done: Done): void {
    this.#holdFor(() => done());
    this.#reject(error);
  }

  /** Continues a response that has passed the hooks, or has failed. Another answer or an error may take its place. */
  proceed(instead?: Instead): void {
    const proceed = this.#proceed;
    this.#proceed = undefined;
    proceed?.(instead);
  }

  /** @param remade the error or the body that a hook has made of the response. */
  #hold(read: Answer, done: Done, remade?: Answer): void {
    const reply = this.#reply;
    const { status, headers } = remade ?? { status: reply.statusCode, headers: pairsOf(reply.getHeaders()) };
    const before = valuesOf(read.headers);
    const changed = [...valuesOf(headers)].filter(([name, value]) => `${before.get(name)}` !== `${value}`);
    // A cookie of a hook may hold a session.
    const hookHeaders = Object.fromEntries(changed.filter((one) => !describesBody(one) && one[0] !== 'set-cookie'));
    const outcome = remade === undefined ? { hookHeaders, ...read } : withBodyOf(read, remade);
    const send = (instead: Instead) => {
      if ('error' in instead) {
        setHead(reply, 500, read.headers);
        done(instead.error);
      } else if (instead.answer === outcome) {
        setHead(reply, status, headers);
        done(null, remade && payloadOf(remade));
      } else {
        // The hooks do not run twice, so only what they add to every response stays.
        const { etag, location, ...general } = hookHeaders;
        const { answer } = instead;
        setHead(
          reply,
          answer.status,
          overlaid(overlaid(pairsOf(general), answer.headers), pairsOf(answer.hookHeaders ?? {})),
        );
        done(null, payloadOf(answer));
      }
    };
    this.#holdFor((instead = { answer: outcome }) => {
      try {
        send(instead);
      } catch (error) {
        // Node may refuse the response. Fastify catches that only while it is calling a hook.
        done(error);
      }
    });
    this.#resolve(outcome);
  }

  /** Takes the function as an argument, for the reason in override.ts. */
  #holdFor(proceed: (instead?: Instead) => void): void {
    this.#proceed = proceed;
  }
}

/** Returns a response as a hook has remade it. It has no form, so the hooks cannot change its body twice. */
function withBodyOf(read: Answer, { status, headers, body }: Answer): Answer {
  const own = read.headers.filter((one) => !describesBody(one));
  return { status, statusText: '', headers: [...own, ...headers.filter(describesBody)], body };
}
