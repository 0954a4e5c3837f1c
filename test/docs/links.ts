import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { anchorsOf } from './page.ts';

/** Finds the links and pictures of a page, without those of other sites. Code has none. */
export function linksOf(root: string, path: string): string[] {
  const text = readFileSync(join(root, path), 'utf8')
    .replaceAll(/^```.*?^```/gms, '')
    .replaceAll(/`[^`]*`/g, '``');
  return [...text.matchAll(/\]\(([^)\s]+)\)|\b(?:src|srcset|href)="([^"]+)"/g)]
    .map(([, link, attribute = '']) => link ?? attribute)
    .filter((link) => !/^\w+:/.test(link));
}

/**
 * Finds the dead links in all pages among some files.
 * @param files the paths of all files that a reader has, relative to `root`.
 */
export function deadLinksIn(root: string, files: readonly string[]): string[] {
  const leadsSomewhere = (path: string, link: string) => {
    const [file = '', anchor] = link.split('#');
    const target = file === '' ? path : join(dirname(path), file).replace(/\/$/, '');
    if (!files.some((one) => one === target || one.startsWith(`${target}/`))) return false;
    return anchor === undefined || !target.endsWith('.md') || anchorsOf(target).includes(anchor);
  };
  return files
    .filter((path) => path.endsWith('.md'))
    .flatMap((path) => linksOf(root, path).flatMap((link) => (leadsSomewhere(path, link) ? [] : `${path}: ${link}`)));
}
