import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { ROOT, readPage } from '../docs/page.ts';

const TOOLS = readdirSync(join(ROOT, 'scripts/tools')).map((tool) => `scripts/tools/${tool}`);

test.each(['.', ...TOOLS])('the lock file of %s fits its manifest, and names no registry', (folder) => {
  const { dependencies, devDependencies } = JSON.parse(readPage(`${folder}/package.json`));
  const lock = readPage(`${folder}/package-lock.json`);
  const locked = JSON.parse(lock).packages[''];
  expect([locked.dependencies, locked.devDependencies]).toEqual([dependencies, devDependencies]);
  expect(lock.match(/"resolved": .*/g)).toBeNull();
});
