import { join } from 'node:path';
import { expect, test } from 'vitest';
import { MISTAKES } from '../../page/simulated/mistakes.ts';
import { SCENARIOS } from '../../page/simulated/scenarios.ts';
import { blocksOf, readPage } from './page.ts';

const PAGE = 'docs/internals/PAXOS.md';

test('each ▶ names a story in the menu of the page', () => {
  const named = [...readPage(PAGE).matchAll(/▶\s_([^_]+)_/g)].map(([, title = '']) => title.replaceAll(/\s+/g, ' '));
  const menu = [...SCENARIOS, ...MISTAKES].map(({ title }) => title);
  expect(named.length).toBeGreaterThan(15);
  expect(named.filter((title) => !menu.includes(title))).toEqual([]);
});

test('each function that is named exists where the link leads', () => {
  const named = [...readPage(PAGE).matchAll(/\[`(\w+)`\]\(\.\.\/\.\.\/(src[^)]+)\)/g)];
  expect(named.length).toBeGreaterThan(5);
  for (const [, name = '', path = ''] of named) {
    expect(readPage(join(path))).toMatch(new RegExp(`^export (function|class) ${name}\\b`, 'm'));
  }
});

test('the code that is shown is the code that runs', () => {
  const source = ['quorum', 'acceptor', 'proposer'].map((name) => readPage(`src/protocol/${name}.ts`)).join('\n');
  const blocks = blocksOf(PAGE, 'ts');
  expect(blocks).not.toEqual([]);
  for (const block of blocks) expect(source).toContain(block);
});
