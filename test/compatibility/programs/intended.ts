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
export const INTENDED: readonly Intended[] = [];

export function intendedFor(program: Program, figure: string): Intended | undefined {
  return INTENDED.find(({ figures, concerns }) => figures.test(figure) && concerns(program));
}
