import { readFile } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { save } from '../harness/save.ts';
import { plotsOf } from './plots.ts';
import type { PartResult } from './results.ts';
import { tablesOf } from './tables.ts';

export const ROOT = fileURLToPath(new URL('../../', import.meta.url));
const PAGES = ['README.md', 'docs/PERFORMANCE.md'];
const MARKED = /<!-- measured: (\S+) -->.*?<!-- end -->/gs;

/**
 * Writes the pages with these figures, and the plots.
 * @param root the checkout, or a directory for copies.
 */
export async function writePages(root: string, { version, setup, figures }: PartResult): Promise<void> {
  const blocks = { ...tablesOf(figures), setup: `The figures are of stele ${version}, on ${setup}.` };
  for (const page of PAGES) {
    const text = filled(await readFile(join(ROOT, page), 'utf8'), blocks);
    await save(join(root, dirname(page)), { [basename(page)]: text });
  }
  await save(join(root, 'docs/figures'), plotsOf(figures));
}

/** Replaces the text between each `<!-- measured: name -->` and its `<!-- end -->` with the block of that name. */
export function filled(page: string, blocks: Readonly<Record<string, string>>): string {
  return page.replaceAll(MARKED, (_, name: string) => {
    if (!(name in blocks)) throw new Error(`A page asks for the table "${name}", which is not measured.`);
    return `<!-- measured: ${name} -->\n\n${blocks[name]}\n\n<!-- end -->`;
  });
}
