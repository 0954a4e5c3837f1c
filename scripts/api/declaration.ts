import ts from 'typescript';
import { docstringOf, wrapped } from './docstring.ts';

/**
 * Writes an exported declaration as Markdown: its docstring, and its code without bodies.
 * @param isBrief whether another page has the rest of the docstring: see `docstringOf`.
 */
export function describe(name: string, node: ts.Declaration, isBrief: boolean): string {
  const docstring = docstringOf(node, isBrief);
  if (ts.isFunctionDeclaration(node)) return section([`### ${name}`, code(signatureOf(node)), docstring]);
  // The heading of an options type already says what its docstring begins with.
  const parts = [`### ${name}`, docstring.replace(/^The options of `\w+`\.\s*/, '')];
  if (!ts.isInterfaceDeclaration(node) && !ts.isClassDeclaration(node)) return section([...parts, code(textOf(node))]);
  const members = [...node.members].filter((member) => isOfUse(member, name));
  const methods = members.filter((member) => ts.isMethodSignature(member) || ts.isMethodDeclaration(member));
  const fields = members.filter((member) => !methods.includes(member as (typeof methods)[number]));
  const bases = (node.heritageClauses ?? []).flatMap(({ types }) => types.map((base) => `\`${base.getText()}\``));
  const extended = bases.length === 0 ? '' : `Extends ${bases.join(', ')}.`;
  // A type with a few short methods is one list; one with much to say of each has a section for each.
  if (methods.every((method) => docstringOf(method).length < 200)) {
    return section([...parts, extended, members.map(memberItem).join('\n')]);
  }
  const each = [...new Set(methods.map((method) => method.name.getText()))].flatMap((method) => {
    const overloads = methods.filter((one) => one.name.getText() === method);
    return [`#### ${name}.${method}`, ...overloads.flatMap((one) => [code(signatureOf(one)), docstringOf(one)])];
  });
  return section([...parts, extended, fields.map(memberItem).join('\n'), ...each]);
}

function section(parts: readonly string[]): string {
  return parts.filter((part) => part !== '').join('\n\n');
}

function code(text: string): string {
  return `\`\`\`ts\n${text}\n\`\`\``;
}

/** Leaves out what is private or always undefined, and how errors are made. */
export function isOfUse(member: ts.ClassElement | ts.TypeElement, owner: string): boolean {
  if (member.name !== undefined && ts.isPrivateIdentifier(member.name)) return false;
  if (textOf(member).endsWith(': never;')) return false;
  return !owner.endsWith('Error') || !(ts.isConstructorDeclaration(member) || textOf(member).endsWith('Error.code;'));
}

/** Writes a member as an item of a list: its declaration, then its docstring. */
export function memberItem(member: ts.Node): string {
  const text = ts.isClassElement(member) ? signatureOf(member) : textOf(member);
  const inOneLine = text
    .slice(0, -1)
    .replaceAll(/\(\n\s*/g, '(')
    .replaceAll(/,\n\s*\)/g, ')');
  const docstring = docstringOf(member, true).replaceAll('\n- ', ' ');
  // A template literal type has backticks of its own.
  const span = inOneLine.includes('`') ? `\`\` ${inOneLine} \`\`` : `\`${inOneLine}\``;
  return wrapped(`- ${span}${docstring === '' ? '' : `: ${docstring}`}`, '  ');
}

/** The text of a declaration up to its body. */
function signatureOf(node: ts.Node): string {
  const { body } = node as ts.FunctionLikeDeclaration;
  const text = node.getSourceFile().text.slice(node.getStart(), body?.pos ?? node.end);
  // The type of a parameter that is taken apart lists its fields.
  return asShown(text.replace(/\(\{\n.*\n\}: /s, '(options: '));
}

export function textOf(node: ts.Node): string {
  return asShown(node.getText().replaceAll(/\/\*\* (.*) \*\//g, '// $1'));
}

function asShown(text: string): string {
  const plain = text
    .replace(/^(export |static override |override |async |\*)+/, '')
    .replaceAll(/\n {2}(?= {2}|\))/g, '\n')
    .replaceAll(/readonly |(?<=\?: [^(\n]*) \| undefined(?=;$)/gm, '')
    .trimEnd();
  return plain.endsWith(';') || plain.endsWith('}') ? plain : `${plain};`;
}
