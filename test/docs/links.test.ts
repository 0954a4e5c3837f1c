import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import manifest from '../../package.json' with { type: 'json' };
import { RUNBOOK } from '../../src/common/contract/runbook.ts';
import { deadLinksIn, linksOf } from './links.ts';
import { anchorsOf, ROOT, readPage } from './page.ts';

/** The folders that pages lead to. `dist/` is not among them, because a forge has nothing that is built. */
const FOLDERS = ['.ci', 'bench', 'deploy', 'docs', 'examples', 'page', 'scripts', 'src', 'test'];

const files = [
  ...readdirSync(ROOT, { withFileTypes: true }).flatMap((entry) => (entry.isFile() ? entry.name : [])),
  ...FOLDERS.flatMap((folder) =>
    readdirSync(join(ROOT, folder), { recursive: true, encoding: 'utf8' }).map((path) => join(folder, path)),
  ),
].filter((path) => !path.startsWith('bench/results/'));

test('every link of every page leads somewhere in a checkout that was not built', () => {
  expect(deadLinksIn(ROOT, files)).toEqual([]);
});

test('the pages of the package link only to files of the package', () => {
  const entries = ['README.md', 'LICENSE', 'package.json', ...manifest.files];
  const packed = files.filter((path) => entries.some((entry) => `${path}/`.startsWith(`${entry}/`)));
  expect(deadLinksIn(ROOT, packed)).toEqual([]);
});

test('a link to a file that the reader lacks is found', () => {
  const lacking = files.filter((path) => path !== 'docs/GUIDE.md');
  expect(deadLinksIn(ROOT, lacking)).toContain('README.md: docs/GUIDE.md');
});

test('the index of the manual lists every page', () => {
  const listed = ['README.md', ...linksOf(ROOT, 'docs/README.md')].map((link) => join('docs', link));
  expect(files.filter((path) => /^docs\/.+\.md$/.test(path) && !listed.includes(path))).toEqual([]);
});

/** Tells whether a page below `docs/`, or the anchor in it, is missing. */
function isDead(link: string): boolean {
  const [page = '', anchor] = `docs/${link}`.split('#');
  return !files.includes(page) || (anchor !== undefined && !anchorsOf(page).includes(anchor));
}

test('every link that an error or an alert of the last release prints still leads somewhere', () => {
  const printed = readPage('test/docs/printed-links.txt').trimEnd().split('\n');
  expect(printed.filter(isDead)).toEqual([]);
});

test('every page that the code or a deployment names exists, with its anchor', () => {
  const named = files
    .filter((path) => /^(src|deploy)\/.+\.(ts|ya?ml|conf|sh|service)$/.test(path))
    .flatMap((path) => readPage(path).match(/(?<=docs\/)[\w/-]+\.md(#[\w-]+)?/g) ?? []);
  expect(named).toContain('RUNBOOK.md#no-quorum');
  expect([...named, ...Object.values(RUNBOOK)].filter(isDead)).toEqual([]);
});

test('every page in src/ that a comment names exists', () => {
  const named = files
    .filter((path) => /^src\/.+\.ts$/.test(path))
    .flatMap((path) => readPage(path).match(/\bsrc\/[\w/-]+\.md/g) ?? []);
  expect(named).toContain('src/node/STATE-CHARTS.md');
  expect(named.filter((path) => !files.includes(path))).toEqual([]);
});

test('each link of README to a line of code leads to the line that declares that name', () => {
  const links = [...readPage('README.md').matchAll(/\[`(\w+)`\]\(([^)#]+)#L(\d+)\)/g)];
  expect(links).not.toEqual([]);
  for (const [link, name, path = '', line] of links) {
    expect(readPage(path).split('\n')[Number(line) - 1], link).toMatch(new RegExp(` ${name}[:(]`));
  }
});
