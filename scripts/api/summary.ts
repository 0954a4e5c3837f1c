import { relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import ts from 'typescript';
import { isOfUse, memberItem, textOf } from './declaration.ts';
import { docstringOf, wrapped } from './docstring.ts';

const DOCS = fileURLToPath(new URL('../../docs/', import.meta.url));

/** Writes an error as an item of a list: its code, its docstring, and its own fields. */
export function errorItem(name: string, node: ts.ClassDeclaration): string {
  const members = node.members.filter((member) => isOfUse(member, name));
  const code = members.map((member) => /^code = '(\w+)';$/.exec(textOf(member))?.[1]).find(Boolean);
  const fields = members
    .filter((member) => ts.isPropertyDeclaration(member) && member.initializer === undefined)
    .filter((member) => member.name?.getText() !== 'isRetryable')
    .map((member) => `\n${memberItem(member)}`.replaceAll('\n', '\n  '));
  const marks = members.some((member) => textOf(member) === 'isRetryable = true;') ? ', retryable' : '';
  const item = wrapped(`- \`${name}\` (\`${code}\`${marks}): ${docstringOf(node)}`, '  ');
  return item + fields.join('');
}

/** Writes a type as an item of a list: a link to its declaration, and the names of its parts or else its first sentence. */
export function typeItem(name: string, node: ts.Declaration, hasParts: boolean): string {
  const link = `[\`${name}\`](${relative(DOCS, node.getSourceFile().fileName).replaceAll('\\', '/')})`;
  const parts = hasParts ? [...new Set(partsOf(node))].map((part) => `\`${part}\``).join(', ') : '';
  return wrapped(`- ${link}: ${parts || docstringOf(node).split(/(?<=\.)\s/)[0]}`, '  ');
}

/** Names the base types and fields of an interface, or the cases of a union. */
function partsOf(node: ts.Node): string[] {
  if (ts.isInterfaceDeclaration(node)) {
    const bases = (node.heritageClauses ?? []).flatMap(({ types }) => types.flatMap(baseOf));
    const members = node.members.filter((member) => isOfUse(member, node.name.text));
    return [...bases, ...members.flatMap(({ name }) => name?.getText() ?? [])];
  }
  if (!ts.isTypeAliasDeclaration(node) || !ts.isUnionTypeNode(node.type)) return [];
  return node.type.types.flatMap((type) => {
    const tag = /'[^']+'/.exec(type.getText())?.[0];
    if (tag !== undefined) return tag;
    if (ts.isTypeLiteralNode(type)) return type.members.flatMap(({ name }) => name?.getText() ?? []);
    return type.getText().replace(/<.*/s, '');
  });
}

/** Names a base type, or the fields that `Pick` takes from one. */
function baseOf({ expression, typeArguments }: ts.ExpressionWithTypeArguments): string[] {
  return (expression.getText() === 'Pick' && typeArguments?.[1]?.getText().match(/\w+/g)) || [expression.getText()];
}
