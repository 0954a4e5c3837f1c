import { readFile } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { save } from '../harness/save.ts';
import { plotsOf } from './plots.ts';
import { figuresIn, type PartResult } from './results.ts';
import { blocksOf } from './tables.ts';

export const ROOT = fileURLToPath(new URL('../../', import.meta.url));
const PAGES = ['README.md', 'docs/PERFORMANCE.md'];
const MARKED = /<!-- measured: (\S+) -->.*?<!-- end -->/gs;
const ORIGIN = /<sub>(Measured with .*?)(, on .*)?\.<\/sub>/g;

/**
 * Writes the pages with these figures, and the plots.
 * @param root the checkout, or a directory for copies.
 */
export async function writePages(root: string, results: readonly PartResult[]): Promise<void> {
  const blocks = blocksOf(results);
  for (const page of PAGES) {
    const text = filled(await readFile(join(ROOT, page), 'utf8'), blocks);
    await save(join(root, dirname(page)), { [basename(page)]: text });
  }
  await save(join(root, 'docs/figures'), plotsOf(figuresIn(results)));
}

/**
 * Replaces the text between each `<!-- measured: name -->` and its `<!-- end -->` with the block of that name. Keeps the
 * text if that block is undefined.
 */
export function filled(page: string, blocks: Readonly<Record<string, string | undefined>>): string {
  const whole = withSetups(page, 'all').replaceAll(MARKED, (old, name: string) => {
    if (!(name in blocks)) throw new Error(`A page asks for the table "${name}", which is not measured.`);
    return blocks[name] === undefined ? old : `<!-- measured: ${name} -->\n\n${blocks[name]}\n\n<!-- end -->`;
  });
  return withSetups(whole, 'differing');
}

/** A page names the machine below its first table, and below later ones only if theirs differs. */
function withSetups(page: string, shown: 'all' | 'differing'): string {
  let first: string | undefined;
  return page.replaceAll(ORIGIN, (_, extent: string, setup: string = first ?? '') => {
    const isLeftOut = shown === 'differing' && setup === first;
    first ??= setup;
    return `<sub>${extent}${isLeftOut ? '' : setup}.</sub>`;
  });
}
