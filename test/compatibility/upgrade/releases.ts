import { existsSync } from 'node:fs';
import { mkdir, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { bundleCommand } from '../../support/bundled-command.ts';
import { skipWithout } from '../../support/programs.ts';
import { COMMITS, type Version } from './commits.ts';
import { commitIn, compile, extract } from './release.ts';

const CACHE = join(import.meta.dirname, '../../../node_modules/.cache/stele/releases');

/** Returns the commit of a release. In a clone without it, this skips the test, or fails it if `CI` is set. */
export async function needRelease(version: Version): Promise<string> {
  const commit = COMMITS[version];
  if ((await commitIn(commit)) === undefined) skipWithout(`the commit of ${version}`, 'git fetch --unshallow');
  return commit;
}

/**
 * Returns the folder of a compiled release, with the command line in `dist/cli/main.js`. All tests share the folder, so
 * none may change it. Skips or fails like `needRelease`.
 */
export async function builtRelease(version: Version): Promise<string> {
  const commit = await needRelease(version);
  const folder = join(CACHE, commit);
  if (existsSync(folder)) return folder;
  // Other processes may build the same release, and must not find a part of it.
  const draft = `${folder}.${crypto.randomUUID()}`;
  await mkdir(draft, { recursive: true });
  await extract(commit, draft);
  await compile(draft);
  const main = join(draft, 'dist/cli/main.js');
  await bundleCommand(main, main);
  await rename(draft, folder).catch(async (error: unknown) => {
    await rm(draft, { recursive: true });
    if (!existsSync(folder)) throw error;
  });
  return folder;
}
