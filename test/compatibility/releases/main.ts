import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { cp, readFile, rm, writeFile } from 'node:fs/promises';
import { dirname, join, relative } from 'node:path';
import { Command } from 'commander';
import type { JsonTestResults } from 'vitest/reporters';
import { VERSION } from '../../../src/version.ts';
import prepareTests from '../../support/global-setup.ts';
import { checkOut, commitIn } from '../upgrade/release.ts';
import { ADAPTED, CORRECTED, LAST_RELEASE, LAST_VERSION } from './last-release.ts';
import { verdictOn } from './old-results.ts';

const ROOT = join(import.meta.dirname, '../../..');

/** The tests of the library, the recipes and the commands, by their paths in that release. */
const SUITES = ['client', 'recipes', 'testing', 'node/embedded', 'cli', 'system'].map((name) => `test/${name}/`);

/**
 * The modules that lead to this build: the entry points, and those through which old tests reach the same exports. All
 * other modules stay those of the release, because its tests build their doubles from them.
 */
const REPLACED = [
  'index',
  'node/index',
  'recipes/index',
  'testing/index',
  'client/index',
  'contract/errors',
  'version',
  // Tests make a member or a client fail through the prototypes of these classes.
  'store/sqlite-store',
  'nats/denials',
  'retire/rule-log',
  'store/journal/journal',
  'core/proposer/tasks',
  'client/requests/requester',
  // The release's own code hands this to a store of this build.
  'store/log/file-guard',
];

/** Adds to the settings of the release that Node loads the build as it is, without Vitest's transformations. */
const CONFIG = `import config from './vitest.config.ts';
export default { ...config, test: { ...config.test, server: { deps: { external: [/stele-release-\\w+.dist/] } } } };
`;

/** Puts this build into the checkout of a release, in the place of its library and its command line. */
async function transplant(folder: string): Promise<void> {
  await cp(join(ROOT, 'dist'), join(folder, 'dist'), { recursive: true });
  for (const module of REPLACED) {
    const built = relative(dirname(`src/${module}`), `dist/${module}.js`);
    await writeFile(join(folder, `src/${module}.ts`), `export * from ${JSON.stringify(built)};\n`);
  }
  for (const { file, from, to } of ADAPTED) {
    const text = await readFile(join(folder, file), 'utf8');
    const adapted = text.replaceAll(from, to);
    if (adapted === text) throw new Error(`${file} of the release does not have ${from}.`);
    await writeFile(join(folder, file), adapted);
  }
  await writeFile(join(folder, 'transplanted.config.ts'), CONFIG);
  const manifest = JSON.parse(await readFile(join(folder, 'package.json'), 'utf8'));
  await writeFile(join(folder, 'package.json'), JSON.stringify({ ...manifest, version: VERSION }));
  // Some of its tests build still earlier releases from the history.
  const history = execFileSync('git', ['rev-parse', '--absolute-git-dir'], { cwd: ROOT, encoding: 'utf8' });
  await writeFile(join(folder, '.git'), `gitdir: ${history}`);
  // A build there would bring the release back.
  await writeFile(join(folder, 'scripts/build.mjs'), '');
}

const program = new Command('npm run test:last-release --')
  .description(`Runs the tests of release ${LAST_VERSION} against this build.`)
  .argument('[filters...]', 'parts of the paths of test files in that release', SUITES)
  .option('-t, --name <pattern>', 'runs only the tests whose names match', '.')
  .addHelpText(
    'after',
    '\nExit codes:\n  0  exactly the tests fail that CORRECTED lists in test/compatibility/releases/last-release.ts\n  1  otherwise',
  )
  .parse();

const commit =
  (await commitIn(LAST_RELEASE)) ?? program.error(`This clone lacks ${LAST_RELEASE}. Run git fetch --unshallow.`);
await prepareTests();
const folder = await checkOut(commit, ['.']);
try {
  await transplant(folder);
  const flags = ['--reporter=default', '--reporter=json', '--outputFile.json=results.json', '-t', program.opts().name];
  const args = [
    join(ROOT, 'node_modules/vitest/vitest.mjs'),
    'run',
    '--config=transplanted.config.ts',
    ...flags,
    ...program.processedArgs[0],
  ];
  const [code] = await once(spawn(process.execPath, args, { cwd: folder, stdio: 'inherit' }), 'exit');
  const results: JsonTestResults = JSON.parse(await readFile(join(folder, 'results.json'), 'utf8'));
  const { corrected, problems } = verdictOn(results, code, CORRECTED);
  console.log(`\nCorrected results: ${[corrected.length, ...corrected].join('\n  ')}`);
  console.log(`Problems: ${[problems.length, ...problems].join('\n  ')}`);
  process.exitCode = problems.length === 0 ? 0 : 1;
} finally {
  await rm(folder, { recursive: true });
}
