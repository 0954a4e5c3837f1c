import { COMMITS } from '../upgrade/commits.ts';
import type { Correction } from './old-results.ts';

/** The last release. After a release, add it to `COMMITS`, name it here, and empty the lists. */
export const LAST_VERSION = '0.4.1';
export const LAST_RELEASE = COMMITS[LAST_VERSION];

/**
 * The differences from that release that are intended. Each is a corrected result in CHANGELOG.md, or is listed under
 * "Exceptions" in docs/UPGRADES.md. One that no longer occurs fails the test.
 */
export const EXCEPTIONS = {
  types: [],
  usage: [],
  output: [],
} satisfies Record<string, readonly RegExp[]>;

/** The tests of that release that fail in `npm run test:last-release`. CHANGELOG.md has each of these corrections. */
export const CORRECTED: readonly Correction[] = [
  {
    tests: /system\/retire-slips.* on a nearly full disk/,
    why: 'A dry run on a nearly full disk shows its rule without a count. It failed.',
  },
  {
    tests: /testing\/readers.* stuck at the default limit/,
    why: 'A loop at the default limit of unacknowledged decisions waits and warns. It threw.',
  },
  {
    tests: /recipes\/arguments.* SharedLog refuses all entries of a call/,
    why: 'A shared log returns a Buffer as a Buffer. It returned an object.',
  },
];

/** Edits of that release's tests, where their setup depends on its internals. What they expect stays as it is. */
export const ADAPTED: readonly { readonly file: string; readonly from: string; readonly to: string }[] = [
  // These take the package from `src/`, and this build is in `dist/`.
  { file: 'test/cli/driver-missing.test.ts', from: 'cp(built,', to: "cp(join(ROOT, 'dist')," },
  { file: 'test/cli/driver-missing.test.ts', from: "['package.json', 'src',", to: "$& 'dist'," },
  {
    file: 'test/client/browser.test.ts',
    from: 'Object.keys(bundle.metafile.inputs)',
    to: "$&.map((path) => path.replace(/^dist(.*)js$/, 'src$$1ts').replace(/.*(?=node_modules)/, ''))",
  },
  // Its fake member gives one store two ids, which no member does.
  { file: 'test/cli/whole-files.test.ts', from: "storeId: 's1', epoch", to: "storeId: 'store-of-n1', epoch" },
  // A member subscribes to the subjects of the services protocol itself, so that is where its service can fail.
  {
    file: 'test/node/embedded/embedding.test.ts',
    from: 'const source = key in replaced',
    to: `if (key === 'subscribe' && 'services' in replaced)
      return (subject, options) => (subject.startsWith('$$SRV.') ? failing() : nats.subscribe(subject, options));
      $&`,
  },
  // This test is in `CORRECTED`, and would wait for three minutes.
  { file: 'test/testing/readers.test.ts', from: "one with the option waits',", to: '$& { timeout: 40_000 },' },
];

/** Returns the breaks that no exception covers, and the exceptions that cover none. */
export function unexpected(breaks: readonly string[], exceptions: readonly RegExp[]): string[] {
  return [
    ...breaks.filter((found) => !exceptions.some((exception) => exception.test(found))),
    ...exceptions.flatMap((exception) => (breaks.some((found) => exception.test(found)) ? [] : `unused: ${exception}`)),
  ];
}
