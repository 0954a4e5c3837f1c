import ts from 'typescript';

const LINE_MAX = 100;
/** Every function throws this, as the head of the page says once. */
const USUAL_THROW = /^BadInputError for (an )?invalid [a-z, ]+\.$/;

/**
 * Writes the docstring of a declaration as Markdown, without its example: the guides have those.
 * @param isBrief leaves out all paragraphs but the first.
 */
export function docstringOf(node: ts.Node, isBrief = false): string {
  const doc = ts.getJSDocCommentsAndTags(node).filter(ts.isJSDoc).at(-1);
  if (doc === undefined) return '';
  const text = (comment: ts.JSDoc['comment']) => ts.getTextOfJSDocComment(comment) ?? '';
  const tags = (doc.tags ?? []).flatMap((tag) => {
    const said = text(tag.comment);
    if (ts.isJSDocParameterTag(tag)) return wrapped(`- \`${tag.name.getText()}\`: ${said}`, '  ');
    if (tag.tagName.text === 'returns') return wrapped(`- Returns ${said}`, '  ');
    if (tag.tagName.text === 'throws' && !USUAL_THROW.test(said))
      return wrapped(`- Throws ${said.replace(/^(\w+Error)\b/, '`$1`')}`, '  ');
    return [];
  });
  const paragraphs = text(doc.comment)
    .split(/\n\n+/)
    .slice(0, isBrief ? 1 : undefined)
    .map((paragraph) => wrapped(paragraph));
  return [...paragraphs, tags.join('\n').trimStart()].filter((part) => part !== '').join('\n\n');
}

/** Breaks a paragraph into lines. */
export function wrapped(paragraph: string, indent = ''): string {
  const lines = [''];
  for (const word of paragraph.split(/\s+/)) {
    const line = lines.at(-1) ?? '';
    if (line !== '' && line.length + word.length >= LINE_MAX) lines.push(indent + word);
    else lines[lines.length - 1] = line === '' ? word : `${line} ${word}`;
  }
  return lines.join('\n');
}
