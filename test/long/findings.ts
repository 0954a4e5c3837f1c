/* Reads the results of each tool from what it prints. */

export interface Findings {
  /** Empty if the output shows no work. Such a run does not pass, whatever its exit code. */
  readonly covered: string;
  readonly mistakes?: { readonly caught: number; readonly planted: number };
  readonly violations?: number;
  /** The seeds that have failed, on any source. Each run of the step begins with them. */
  readonly failedSeeds?: readonly number[] | undefined;
  /** The figures that were worse or inconclusive, on any source. A commit that explains one removes it from the record. */
  readonly doubts?: readonly string[] | undefined;
}

export type Reader = (output: string) => Findings;

/** Adds up the number in the first group of each match. */
function sum(output: string, pattern: RegExp): number {
  return [...output.matchAll(pattern)].reduce(
    (total, [, number = '']) => total + Number(number.replaceAll(',', '')),
    0,
  );
}

function count(output: string, pattern: RegExp): number {
  return output.match(pattern)?.length ?? 0;
}

/** Returns the seeds in the first group of each match, which may list several. */
function seedsIn(output: string, pattern: RegExp): Pick<Findings, 'failedSeeds'> {
  const failedSeeds = [...output.matchAll(pattern)].flatMap(([, seeds = '']) => seeds.split(',').map(Number));
  return failedSeeds.length === 0 ? {} : { failedSeeds };
}

/** Lists the amounts that are not zero, each before its unit. */
export function amounts(byUnit: Record<string, number>): string {
  return Object.entries(byUnit)
    .flatMap(([unit, amount]) => (amount === 0 ? [] : `${amount.toLocaleString('en')} ${unit}`))
    .join(', ');
}

function plantedMistakes(caught: number, missed: number): Findings {
  const planted = caught + missed;
  return { covered: amounts({ 'seeded bugs': planted }), mistakes: { caught, planted } };
}

function testsThat(verb: 'passed' | 'failed', output: string): number {
  return sum(output, new RegExp(`^ +Tests .*?(\\d+) ${verb}`, 'gm'));
}

export const tests: Reader = (output) => {
  const violations = testsThat('failed', output);
  return { covered: amounts({ tests: testsThat('passed', output) + violations }), violations };
};

export const testsWithLibraries: Reader = (output) => {
  const found = tests(output);
  return { ...found, covered: found.covered && `${found.covered}, with ${output.match(/(?<=^Libraries: ).*/m)}` };
};

/** Reads a verbose run of Vitest, in which each test with these words in its title plants one mistake. */
export const testedMistakes =
  (words: RegExp): Reader =>
  (output) => {
    const marked = (mark: string) => count(output, new RegExp(`^ +${mark} .*(?:${words.source})`, 'gm'));
    const { mistakes } = plantedMistakes(marked('✓'), marked('×'));
    return mistakes?.planted ? { ...tests(output), mistakes } : { covered: '' };
  };

export const listedMistakes: Reader = (output) =>
  plantedMistakes(count(output, /^found\b/gm), count(output, /^NOT FOUND/gm));

const FAILED_SIMULATIONS = /^VIOLATIONS with seeds (.*)/gm;

export const simulation: Reader = (output) => ({
  covered: amounts({
    'runs of members': sum(output, /^(\d+) runs in /gm),
    'operations in them': sum(output, /^\d+ runs in .*: (\d+) operations/gm),
    'runs with the library': sum(output, /^(\d+) runs with the library/gm),
    'runs of the tools': sum(output, /^(\d+) runs of the tools/gm),
  }),
  violations: seedsIn(output, FAILED_SIMULATIONS).failedSeeds?.length ?? 0,
  ...seedsIn(output, FAILED_SIMULATIONS),
});

export const search: Reader = (output) => {
  const controls = output.match(/(?<=what was broken\n\n)(.+\n)+/g)?.join('') ?? '';
  const planted = count(controls, /\n/g) + count(output, /^planted: /gm);
  const missed = count(output, /this control survived|^planted: .*( 0 {3}|no vote is missed)$/gm);
  return {
    covered: amounts({
      states: sum(output, / ([\d,]+)(?: +[\d,.]+){3} {3}(?:every state|stopped at|VIOLATION)/g),
      'worlds searched whole': count(output, /every state searched/g),
      'searched in part': count(output, /no violation in what was searched/g),
    }),
    mistakes: { caught: planted - missed, planted },
    violations: count(output, /VIOLATION: /g),
  };
};

export const powerCuts: Reader = (output) => {
  const tally = output.match(/\d+ cuts, \d+ kills/g)?.at(-1) ?? '';
  return {
    covered: amounts({ 'power cuts': sum(tally, /(\d+) cuts/g), kills: sum(tally, /(\d+) kills/g) }),
    violations: count(output, /^VIOLATION /gm),
    ...seedsIn(output, /^VIOLATION with seed (\d+)/gm),
  };
};

export const torture: Reader = (output) => {
  const episode = /^seed \d+: [\d.]+ s, (\d+) operations/gm;
  return {
    covered: amounts({ episodes: count(output, episode), operations: sum(output, episode) }),
    violations: sum(output, /^seed .*: (\d+) VIOLATIONS$/gm),
    ...seedsIn(output, /^seed (\d+): .*: [1-9]\d* VIOLATIONS$/gm),
  };
};

export const middleware: Reader = (output) => ({
  covered: amounts({ 'generated services': sum(output, /^(\d+) scenarios from seed/gm) }),
  violations: sum(output, /^\d+ scenarios from seed \d+: (\d+) violations/gm),
  ...seedsIn(output, /^seed (\d+): (?!a limit)/gm),
});

export const programs: Reader = (output) => ({
  covered: amounts({ 'generated programs': sum(output, /^(\d+) programs from seed/gm) }),
  violations: sum(output, /^\d+ programs from seed .*: (\d+) got worse/gm),
  ...seedsIn(output, /^seed (\d+): /gm),
});

export const elections: Reader = (output) => ({
  covered: amounts({ runs: sum(output, /^runs +(\d+)$/gm), terms: sum(output, /^terms +(\d+)$/gm) }),
  violations: sum(output, /^runs with a violation +(\d+)$/gm),
  ...seedsIn(output, /^seed (\d+), /gm),
});

export const mutants: Reader = (output) => {
  const totals = output.match(/^│ +all +│.*/m)?.[0].match(/\d+/g) ?? [];
  const [all = 0, , , harmless = 0, unexplained = 0] = totals.map(Number);
  return {
    covered: amounts({ mutants: all, 'of them listed as harmless': harmless }),
    violations: unexplained,
  };
};

export const comparison: Reader = (output) => ({
  covered: amounts({
    'figures against the last release': sum(output, /^Figures compared: (\d+)/gm),
    'of them inconclusive': count(output, /^- inconclusive /gm),
  }),
  violations: sum(output, /Worse or failed: (\d+)/g),
  doubts: output.match(/(?<=^- )(inconclusive|WORSE|FAILED) .*/gm) ?? [],
});

export function upgradeFrom(version: string): Reader {
  return (output) => ({
    covered: /^Problems: /m.test(output) ? `from ${version} and back, under load` : '',
    violations: sum(output, /^Problems: (\d+)/gm),
  });
}

/** Describes a tool that always does the same, and gives its verdict as an exit code. */
export function always(covered: string): Reader {
  return () => ({ covered });
}
