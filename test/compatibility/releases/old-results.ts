/** Tests of the last release that assert a result which was wrong. */
export interface Correction {
  /** Matches the path of the file, a space, and the full name of the test. */
  readonly tests: RegExp;
  readonly why: string;
}

/** The parts of Vitest's JSON report that the verdict needs. */
interface Results {
  readonly testResults: readonly {
    readonly name: string;
    readonly status: string;
    readonly message: string;
    readonly assertionResults: readonly { readonly fullName: string; readonly status: string }[];
  }[];
}

/** Sorts the results of a run into expected failures and problems. A listed test that passes is a problem too. */
export function verdictOn({ testResults }: Results, exitCode: number | null, corrections: readonly Correction[]) {
  const tests = testResults.flatMap(({ name, status, message, assertionResults }) => {
    const file = name.replace(/^.*\/(?=test\/)/, '');
    const own = assertionResults.map((test) => ({ name: `${file} ${test.fullName}`, status: test.status }));
    // A file can also fail while it is loaded, or in a hook.
    const hasFailedItself = message !== '' || (status === 'failed' && own.every((test) => test.status !== 'failed'));
    return hasFailedItself ? [...own, { name: `${file}, outside its tests`, status: 'failed' }] : own;
  });
  const namesOf = (wanted: string) => tests.filter(({ status }) => status === wanted).map(({ name }) => name);
  const [failed, passed] = [namesOf('failed'), namesOf('passed')];
  const isListed = (name: string) => corrections.some((correction) => correction.tests.test(name));
  const problems = [
    ...failed.filter((name) => !isListed(name)).map((name) => `fails: ${name}`),
    ...passed.filter(isListed).map((name) => `is listed, but passes: ${name}`),
  ];
  if (failed.length + passed.length === 0) problems.push('No test has run.');
  else if (failed.length === 0 && exitCode !== 0) problems.push('Vitest has failed outside the tests.');
  const seen = corrections.filter((correction) => failed.some((name) => correction.tests.test(name)));
  return { corrected: seen.map(({ why }) => why), problems };
}
