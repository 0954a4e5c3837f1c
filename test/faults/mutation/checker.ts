/** A change of the code, and what the tests made of it. */
export interface Mutant {
  /** The file, below `src/`. */
  readonly path: string;
  /** The declaration around the change. */
  readonly name: string;
  readonly line: number;
  /** `code ⟶ replacement`, on one line. */
  readonly change: string;
  readonly outcome: 'killed' | 'timed out' | 'survived' | 'not covered';
}

/** Says why some changes of one declaration are harmless. A change that occurs twice is listed twice. */
export type Reason = readonly [why: string, ...changes: string[]];

/** The reasons, by file and declaration. */
export type Reasons = Readonly<Record<string, Readonly<Record<string, readonly Reason[]>>>>;

/** One change that has a reason. */
export type Excuse = Pick<Mutant, 'path' | 'name' | 'change'>;

export function excusesIn(reasons: Reasons): Excuse[] {
  return Object.entries(reasons).flatMap(([path, declarations]) =>
    Object.entries(declarations).flatMap(([name, some]) =>
      some.flatMap(([, ...changes]) => changes.map((change) => ({ path, name, change }))),
    ),
  );
}

/** Pairs each mutant that no test noticed with one excuse. Both kinds of leftovers are faults. */
export function check(mutants: readonly Mutant[], excuses: readonly Excuse[]) {
  const unused = [...excuses];
  const harmless: Mutant[] = [];
  const unexplained: Mutant[] = [];
  for (const mutant of mutants) {
    if (mutant.outcome === 'killed' || mutant.outcome === 'timed out') continue;
    const at = unused.findIndex(
      (one) => one.path === mutant.path && one.name === mutant.name && one.change === mutant.change,
    );
    if (at === -1) unexplained.push(mutant);
    else {
      harmless.push(mutant);
      unused.splice(at, 1);
    }
  }
  return { harmless, unexplained, unused };
}
