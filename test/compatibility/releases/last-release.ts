import { COMMITS } from '../upgrade/commits.ts';
import type { Correction } from './old-results.ts';

/** The last release. After a release, add it to `COMMITS`, name it here, and empty its exceptions and corrections. */
export const LAST_VERSION = '0.10.0';
export const LAST_RELEASE = COMMITS[LAST_VERSION];

/**
 * The differences from that release that are intended. Each is a corrected result in CHANGELOG.md, or is listed as an
 * exception in docs/EXCEPTIONS.md. One that no longer occurs fails the test.
 */
export const EXCEPTIONS = {
  types: [],
  usage: [],
  output: [],
} satisfies Record<string, readonly RegExp[]>;

/** The tests of that release that fail in `npm run test:last-release`. CHANGELOG.md has each of these corrections. */
export const CORRECTED: readonly Correction[] = [];

/** Edits of that release's tests, where their setup depends on its internals or on chance. What they expect stays as it is. */
export const ADAPTED: readonly { readonly file: string; readonly from: string; readonly to: string }[] = [
  // `node_modules` is a link to this checkout, where the bundle would find the wrong package.
  { file: 'test/support/command.ts', from: 'node_modules/.cache/stele/command', to: 'bundle' },
  // Releases that are built through that link work only until it is removed, so they must stay out of the cache.
  {
    file: 'test/compatibility/upgrade/releases.ts',
    from: 'node_modules/.cache/stele/releases',
    to: 'built/node_modules',
  },
  // The manual of that release cannot name later metrics.
  {
    file: 'test/node/embedded/metrics.test.ts',
    from: 'exposed.sort()',
    to: 'exposed.filter((name) => documented.includes(name)).sort()',
  },
  // These take the package from `src/`, and this build is in `dist/`.
  { file: 'test/cli/driver-missing.test.ts', from: "['package.json', 'src',", to: "$& 'dist'," },
  {
    file: 'test/client/browser.test.ts',
    from: 'Object.keys(bundle.metafile.inputs)',
    to: "$&.map((path) => path.replace(/^dist(.*)js$/, 'src$$1ts').replace(/.*(?=node_modules)/, ''))",
  },
];

/** Returns the breaks that no exception covers, and the exceptions that cover none. */
export function unexpected(breaks: readonly string[], exceptions: readonly RegExp[]): string[] {
  return [
    ...breaks.filter((found) => !exceptions.some((exception) => exception.test(found))),
    ...exceptions.flatMap((exception) => (breaks.some((found) => exception.test(found)) ? [] : `unused: ${exception}`)),
  ];
}
