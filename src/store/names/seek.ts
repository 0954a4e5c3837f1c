import { END } from './run.ts';

/**
 * Skips names that cannot match a pattern. For `*.paid`, the position `a.open` leads to `a.paid`, and `a.sent` to the
 * first token after `a`.
 * @param tokens the tokens of the pattern.
 * @param at the next token to compare.
 * @param matched the length of the part of `from` that matches the earlier tokens, with its last dot.
 * @returns a position from `from` on, with no matching name in between. `END` if none follows.
 */
export function seek(tokens: readonly string[], from: string, at = 0, matched = 0): string {
  const token = tokens[at];
  // The position is below a name that has all tokens of the pattern, and no more.
  if (token === undefined) return seek(tokens, pastSubtree(from, matched - 1));
  if (token === '>') return from;
  if (token === '*') {
    const dot = from.indexOf('.', matched);
    return dot === -1 ? from : seek(tokens, from, at + 1, dot + 1);
  }
  const isLast = at === tokens.length - 1;
  const wanted = from.slice(0, matched) + token + (isLast ? '' : '.');
  if (from <= wanted) return wanted;
  if (!isLast && from.startsWith(wanted)) return seek(tokens, from, at + 1, wanted.length);
  return matched === 0 ? END : seek(tokens, pastSubtree(from, matched - 1));
}

/** Returns the first position after all names that begin like `name` up to a dot. "/" is the character after ".". */
function pastSubtree(name: string, dot: number): string {
  return `${name.slice(0, dot)}/`;
}
