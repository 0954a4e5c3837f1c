import type { Program } from './program.ts';

/** A difference from the last release that is meant. */
interface Intended {
  readonly reason: string;
  /** Words of its line in CHANGELOG.md. */
  readonly changelog: string;
  readonly figures: RegExp;
  readonly concerns: (program: Program) => boolean;
}

/** Empty this list after a release. */
export const INTENDED: readonly Intended[] = [
  {
    reason: 'withIdempotencyKey writes a claim, which is a third request beside its read and its result.',
    changelog: '`withIdempotencyKey` writes a claim before its handler runs',
    figures: /^(open requests|ms of the \w+ round)$/,
    concerns: ({ workload }) => workload === 'withIdempotencyKey',
  },
  {
    reason:
      'That claim can end unknown in an outage, before the handler runs. The result alone was repeated for longer.',
    changelog: '`withIdempotencyKey` writes a claim before its handler runs',
    figures: /^(failures in the first round|errors UnknownOutcomeError \(retryable\))$/,
    concerns: ({ workload, fault }) => workload === 'withIdempotencyKey' && fault === 'the members are frozen',
  },
  {
    reason: 'A durable that ends saves its place, and waits up to a second for that if NATS is down.',
    changelog: 'A stopped `durable` missed decisions if JetStream lost the end of the stream',
    figures: /^ms of the first round$/,
    concerns: ({ workload, fault }) => workload === 'decisions, durable' && fault === 'NATS is down',
  },
  {
    reason: 'A write that was held back in a silence is refused, where it was sent and ended unknown.',
    changelog: 'A write that it never sent throws a retryable `RefusedError`',
    figures: /^errors RefusedError 503 \(retryable\)$/,
    concerns: ({ on, fault }) => on === 'a cluster' && /frozen|NATS is down|stalls|round trip|Mbit/.test(fault),
  },
];

export function intendedFor(program: Program, figure: string): Intended | undefined {
  return INTENDED.find(({ figures, concerns }) => figures.test(figure) && concerns(program));
}
