import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { deadLinksIn, linksOf } from './links.ts';
import { ROOT } from './page.ts';

/** The folders that pages lead to. `dist/` is not among them, because a forge has nothing that is built. */
const FOLDERS = ['.ci', 'bench', 'deploy', 'docs', 'examples', 'page', 'scripts', 'src', 'test'];

const files = [
  ...readdirSync(ROOT, { withFileTypes: true }).flatMap((entry) => (entry.isFile() ? entry.name : [])),
  ...FOLDERS.flatMap((folder) =>
    readdirSync(join(ROOT, folder), { recursive: true, encoding: 'utf8' }).map((path) => join(folder, path)),
  ),
];

test('every link of every page leads somewhere in a checkout that was not built', () => {
  expect(deadLinksIn(ROOT, files)).toEqual([]);
});

test('a link to a file that the reader lacks is found', () => {
  const lacking = files.filter((path) => path !== 'docs/GUIDE.md');
  expect(deadLinksIn(ROOT, lacking)).toContain('README.md: docs/GUIDE.md');
});

test('README lists every page, or CONTRIBUTING does', () => {
  const listed = ['README.md', 'CONTRIBUTING.md'].flatMap((page) => linksOf(ROOT, page));
  expect(files.filter((path) => /^docs\/[^/]+\.md$/.test(path) && !listed.includes(path))).toEqual([]);
});
