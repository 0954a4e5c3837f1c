import { COMMITS } from '../upgrade/commits.ts';

/** The last release. After a release, put it into `COMMITS`, name it here, and empty its exceptions. */
export const LAST_VERSION = '0.10.0';
export const LAST_RELEASE = COMMITS[LAST_VERSION];

/** The intended differences of the commands. CHANGELOG.md has each. One that no longer occurs fails the test. */
export const EXCEPTIONS = {
  usage: [],
  output: [],
} satisfies Record<string, readonly RegExp[]>;

/** Returns the breaks that no exception covers, and the exceptions that cover none. */
export function unexpected(breaks: readonly string[], exceptions: readonly RegExp[]): string[] {
  return [
    ...breaks.filter((found) => !exceptions.some((exception) => exception.test(found))),
    ...exceptions.flatMap((exception) => (breaks.some((found) => exception.test(found)) ? [] : `unused: ${exception}`)),
  ];
}
