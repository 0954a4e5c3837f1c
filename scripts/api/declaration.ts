import ts from 'typescript';
import { docstringOf, wrapped } from './docstring.ts';

/** Writes an exported declaration as Markdown: its signature or its members, with the summaries of their docstrings. */
export function describe(name: string, node: ts.Declaration): string {
  // The heading of an options type already says what its docstring begins with.
  const docstring = docstringOf(node).replace(/^The options of `[\w.]+`\.\s*/, '');
  if (ts.isFunctionDeclaration(node)) return section([`### ${name}`, span(callOf(node)), docstring]);
  if (ts.isTypeAliasDeclaration(node))
    return section([`### ${name}`, span(textOf(node.type).replace(/;$/, '')), docstring]);
  if (!ts.isInterfaceDeclaration(node) && !ts.isClassDeclaration(node)) throw new Error(`Cannot describe ${name}.`);
  const members = [...node.members].filter((member) => isOfUse(member, name));
  const bases = (node.heritageClauses ?? []).flatMap(({ types }) => types.map((base) => base.expression.getText()));
  const extended = bases.length === 0 ? '' : `Extends ${bases.map(span).join(', ')}.`;
  return section([`### ${name}`, wrapped(`${docstring} ${extended}`.trim()), members.map(memberItem).join('\n')]);
}

function section(parts: readonly string[]): string {
  return parts.filter((part) => part !== '').join('\n\n');
}

/** A template literal type has backticks of its own. */
function span(code: string): string {
  return code.includes('`') ? `\`\` ${code} \`\`` : `\`${code}\``;
}

/** Leaves out what is private or always undefined, and how errors are made. */
export function isOfUse(member: ts.ClassElement | ts.TypeElement, owner: string): boolean {
  if (member.name !== undefined && ts.isPrivateIdentifier(member.name)) return false;
  if (textOf(member).endsWith(': never;')) return false;
  return !owner.endsWith('Error') || !(ts.isConstructorDeclaration(member) || textOf(member).endsWith('Error.code;'));
}

/** Writes a member as an item of a list: its declaration, then its docstring. */
export function memberItem(member: ts.ClassElement | ts.TypeElement): string {
  const docstring = docstringOf(member);
  const text = ts.isFunctionLike(member) ? callOf(member) : fieldOf(member);
  return wrapped(`- ${span(text)}${docstring === '' ? '' : `: ${docstring}`}`, '  ');
}

/** Writes a field with its type. A function shows only the names of its parameters. */
function fieldOf(member: ts.ClassElement | ts.TypeElement): string {
  let { type } = member as ts.PropertySignature;
  if (type && ts.isUnionTypeNode(type) && type.types.length === 2 && type.types[1]?.getText() === 'undefined') {
    [type] = type.types;
  }
  if (type && ts.isParenthesizedTypeNode(type)) type = type.type;
  if (type === undefined || !ts.isFunctionTypeNode(type)) return textOf(member).replace(/;$/, '');
  return `${member.name?.getText()}${(member as ts.PropertySignature).questionToken ? '?' : ''}(${parametersOf(type)})`;
}

/** Writes a call with the names of its parameters, and the type of its result. */
function callOf(node: ts.SignatureDeclaration): string {
  if (ts.isConstructorDeclaration(node)) return `new ${node.parent.name?.text}(${parametersOf(node)})`;
  const isStatic = ts.getCombinedModifierFlags(node) & ts.ModifierFlags.Static;
  const parameters = ts.isGetAccessor(node) ? '' : `(${parametersOf(node)})`;
  // The result of a middleware's factory is a function that only its framework calls.
  const result =
    node.type === undefined || ts.isFunctionTypeNode(node.type) ? '' : `: ${textOf(node.type).replace(/;$/, '')}`;
  return `${isStatic ? 'static ' : ''}${node.name?.getText()}${parameters}${result}`;
}

/** Only options have their type, because the page lists its fields under that name. */
function parametersOf({ parameters }: ts.SignatureDeclaration): string {
  return parameters
    .filter(({ name }) => name.getText() !== 'this')
    .map(({ name, type, dotDotDotToken, questionToken, initializer }) => {
      const shown = `${dotDotDotToken ? '...' : ''}${ts.isIdentifier(name) ? name.text : 'options'}`;
      const optional = questionToken || initializer ? '?' : '';
      if (shown !== 'options' || type === undefined) return shown + optional;
      const typeName = ts.isTypeReferenceNode(type) && type.typeName.getText();
      return `options${optional}: ${typeName && typeName !== 'Pick' ? typeName : textOf(type).replace(/;$/, '')}`;
    })
    .join(', ');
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
