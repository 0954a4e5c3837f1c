import ts from 'typescript';

const LINE_MAX = 100;
const LIST = new Intl.ListFormat('en-GB');

/**
 * Writes the summary of a declaration as Markdown: the first paragraph of its docstring, and the names of its errors.
 * Editors show the rest.
 */
export function docstringOf(node: ts.Node): string {
  const doc = ts.getJSDocCommentsAndTags(node).filter(ts.isJSDoc).at(-1);
  const [summary = ''] = (ts.getTextOfJSDocComment(doc?.comment) ?? '').split(/\n\n+/);
  const thrown = (doc?.tags ?? [])
    .filter((tag) => tag.tagName.text === 'throws')
    .flatMap((tag) => errorsIn(ts.getTextOfJSDocComment(tag.comment) ?? ''));
  const errors = thrown.length === 0 ? '' : `Throws ${LIST.format(new Set(thrown))}.`;
  return wrapped(`${summary} ${errors}`.trim());
}

/** Returns what a `@throws` tag names, without the reasons. The head of the page says that all throw `BadInputError`. */
function errorsIn(tag: string): string[] {
  const classes = /^\w+Error(?:(?:,| or) \w+Error)*/.exec(tag)?.[0].match(/\w+Error/g) ?? [];
  const named = classes.filter((name) => name !== 'BadInputError').map((name) => `\`${name}\``);
  const others = /the errors of (?:the handler, (?:and of )?)?(`[\w.]+`(?:(?:,| and) `[\w.]+`)*)/.exec(tag)?.[1];
  return others === undefined ? named : [...named, `the errors of ${others}`];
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
