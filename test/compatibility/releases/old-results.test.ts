import { expect, test } from 'vitest';
import { verdictOn } from './old-results.ts';

test.each([
  [{ wrong: 'failed', right: 'passed' }, 'failed', 1, []],
  [{ wrong: 'failed', right: 'failed' }, 'failed', 1, ['fails: test/a.test.ts right']],
  [{ wrong: 'passed' }, 'passed', 0, ['is listed, but passes: test/a.test.ts wrong']],
  [{ right: 'skipped' }, 'failed', 1, ['fails: test/a.test.ts, outside its tests']],
  [{ right: 'skipped' }, 'passed', 0, ['No test has run.']],
  [{ right: 'passed' }, 'passed', 1, ['Vitest has failed outside the tests.']],
])('old tests %o in a file that %s, with exit code %i, have the problems %o', (tests, status, code, problems) => {
  const assertionResults = Object.entries(tests).map(([fullName, status]) => ({ fullName, status }));
  const testResults = [{ name: '/release/test/a.test.ts', status, message: '', assertionResults }];
  expect(verdictOn({ testResults }, code, [{ tests: /wrong/, why: 'corrected' }]).problems).toEqual(problems);
});
