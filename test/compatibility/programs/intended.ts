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

function meetsSilence({ fault, timeoutMs = 5_000 }: Program): boolean {
  if (fault === 'a round trip takes 1.5 s') return timeoutMs < 1_500;
  return ['the members are frozen', 'NATS is down', 'loseMajority'].includes(fault);
}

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
      'Silence is an outage only after a few timeouts, because frozen members would flood the link with large values.',
    changelog: 'a loop over large values ends a few timeouts later',
    figures: /^ms of the first round/,
    concerns: (program) =>
      ['readMany', 'list'].includes(program.workload) && program.valueBytes > 2_048 && meetsSilence(program),
  },
];

export function intendedFor(program: Program, figure: string): Intended | undefined {
  return INTENDED.find(({ figures, concerns }) => figures.test(figure) && concerns(program));
}
