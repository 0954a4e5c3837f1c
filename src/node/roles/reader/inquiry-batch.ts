import type { MemberId } from '../../../protocol/ballot.ts';
import type { Query, Reply } from '../../../protocol/messages.ts';
import type { Finding, Inquiry } from '../../../protocol/reader.ts';
import type { MemberContext } from '../context.ts';
import type { Messenger } from '../messenger.ts';
import { type Worker, WorkerBatch } from '../workers.ts';
import type { ReaderWork } from './reader-machine.ts';

/** A batch of inquiries, one for each register, sent as one message. */
export class InquiryBatch extends WorkerBatch implements ReaderWork {
  readonly readGraceMs: number;
  readonly #inquiries: Map<string, Inquiry>;
  readonly #onDone: (findings: ReadonlyMap<string, Finding>) => void;

  constructor(
    context: MemberContext,
    messenger: Messenger,
    worker: Worker<ReaderWork>,
    names: readonly string[],
    onDone: (findings: ReadonlyMap<string, Finding>) => void,
  ) {
    super(context, messenger, worker);
    this.#inquiries = new Map(names.map((name) => [name, context.rules.startInquiry(name)]));
    this.#onDone = onDone;
    this.readGraceMs = context.timeouts.readGraceMs;
  }

  ask(): void {
    const queries = Array.from(this.#inquiries.keys(), (name): Query => ({ type: 'query', name }));
    const onReplies = (from: MemberId, replies: readonly Reply[]) =>
      this.failOnError(() => {
        const { onAnswer } = this.context.rules;
        for (const reply of replies) {
          const inquiry = this.#inquiries.get(reply.name);
          if (inquiry !== undefined) this.#inquiries.set(reply.name, onAnswer(inquiry, from, reply));
        }
        this.#notifyOfProgress();
      });
    this.listenUntilDone(this.messenger.ask(queries, onReplies));
  }

  report(): void {
    this.finish(() => {
      const findings = Array.from(this.#inquiries, ([name, inquiry]) => [name, this.#findingOf(inquiry)] as const);
      this.#onDone(new Map(findings));
    });
  }

  #notifyOfProgress(): void {
    let isDivided = false;
    for (const inquiry of this.#inquiries.values()) {
      const { type } = this.#findingOf(inquiry);
      if (type === 'pending') return;
      isDivided ||= type === 'divided';
    }
    this.notify({ type: isDivided ? 'DIVIDED' : 'SETTLED' });
  }

  #findingOf(inquiry: Inquiry): Finding {
    return this.context.rules.findingOf(inquiry, this.context.members);
  }
}
