import { readFileSync } from 'node:fs';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type Running, startScript } from '../cli/support.ts';

export const ROOT = join(import.meta.dirname, '../..');

export function readPage(path: string): string {
  return readFileSync(join(ROOT, path), 'utf8');
}

/** Finds the anchors of a page's headings, as GitHub makes them, and those that it keeps for older links. */
export function anchorsOf(path: string): string[] {
  const text = readPage(path).replaceAll(/^```.*?^```/gms, '');
  const slugs = [...text.matchAll(/^#+ (.*)$/gm)].map(([, heading = '']) =>
    heading
      .toLowerCase()
      .replaceAll(/[^\p{L}\p{N}\s_-]/gu, '')
      .replaceAll(/\s/g, '-'),
  );
  const ofHeadings = slugs.map((slug, index) => {
    const before = slugs.slice(0, index).filter((other) => other === slug).length;
    return before === 0 ? slug : `${slug}-${before}`;
  });
  return [...ofHeadings, ...Array.from(text.matchAll(/<a id="([^"]+)">/g), ([, id = '']) => id)];
}

/** Reads the code blocks of a page that have this language. */
export function blocksOf(path: string, language: string): string[] {
  return [...readPage(path).matchAll(/^```(\w+)\n(.*?)^```/gms)].flatMap(([, of, text = '']) =>
    of === language ? [text] : [],
  );
}

/** Finds what a block's comments say that it prints: behind a console.log, or in lines of their own after it. */
export function shownIn(block: string): string[] {
  return [...block.matchAll(/(?:console\.log\(.*\);|^) ?\/\/ (.*)$/gm)].map(([, line = '']) => line);
}

/** Starts the text of a TypeScript file inside the package, so that `stele` means this one. */
export async function startText(text: string): Promise<Running> {
  const directory = await mkdtemp(join(ROOT, '.readme-'));
  const file = join(directory, 'page.mts');
  await writeFile(file, text);
  const running = startScript(file);
  void running.ended.then(() => rm(directory, { recursive: true, force: true }));
  return running;
}
