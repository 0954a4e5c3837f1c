import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { ROOT, readPage } from './page.ts';

const page = readPage('docs/internals/ARCHITECTURE.md') + readPage('src/MECHANISMS.md');

test('each source file that ARCHITECTURE or MECHANISMS names exists', () => {
  const paths = Array.from(page.matchAll(/`([\w-]+\/[\w/-]+\.ts)`/g), ([, path = '']) => path);
  expect(paths).toContain('node/roles/learner.ts');
  expect(paths.filter((path) => !existsSync(join(ROOT, 'src', path)))).toEqual([]);
});

test('each mechanism that tunes itself names a benchmark or a test that exists', () => {
  const [, ...tables] = page.split('| needed by |');
  const rows = tables
    .join('')
    .split('\n')
    .filter((line) => line.startsWith('| `'));
  const lacksProof = (row: string) => {
    const [, file, title = ''] = /`(\S+\.test\.ts)`: "(.+)" \|$/.exec(row) ?? [];
    if (file === undefined) return !row.includes('| `npm run bench -- ');
    return !readFileSync(join(ROOT, 'test', file), 'utf8').includes(title);
  };
  expect(rows.length).toBeGreaterThan(0);
  expect(rows.filter(lacksProof)).toEqual([]);
});
