import type { Program } from './program.ts';

/** A difference from the last release that is meant. */
interface Intended {
  readonly reason: string;
  /** Words of its line in CHANGELOG.md. */
  readonly changelog: string;
  readonly figures: RegExp;
  readonly concerns: (program: Program) => boolean;
}

const WITH_WORK: readonly Program['workload'][] = ['runOnce', 'withIdempotencyKey', 'runIdempotent', 'SharedLog'];
const LEAVE_READS_UNANSWERED = /^(the members|NATS|loseMajority|the connection stalls|the link|a round trip)/;

/** Empty this list after a release. */
export const INTENDED: readonly Intended[] = [
  {
    reason: 'A lasting refusal after the work of a recipe is a RefusedError, as in 0.8.0.',
    changelog: 'a recipe throws a `RefusedError` again',
    figures: /^errors RefusedError 403/,
    concerns: ({ workload, fault }) => WITH_WORK.includes(workload) && fault.endsWith('denied'),
  },
  {
    reason: 'A unit test gets the error of runOnce before its runner gives up.',
    changelog: '`runOnce` waits about three seconds for a lost majority',
    figures: /^(failures in the first round|errors UnknownOutcomeError \(retryable\))/,
    concerns: ({ workload, fault, faultMs = 0 }) =>
      workload === 'runOnce' && fault === 'loseMajority' && faultMs > 3_000,
  },
  {
    reason:
      'Large reads keep to 16 MiB at a time instead of failing at once. So the loop ends later, and may meet the end of the fault.',
    changelog: 'such a loop ends later in a lasting outage',
    figures: /^(ms of the first round|failures after the fault)/,
    concerns: ({ workload, calls, valueBytes, fault }) =>
      ['readMany', 'list'].includes(workload) && calls * valueBytes > 4_000_000 && LEAVE_READS_UNANSWERED.test(fault),
  },
];

export function intendedFor(program: Program, figure: string): Intended | undefined {
  return INTENDED.find(({ figures, concerns }) => figures.test(figure) && concerns(program));
}
