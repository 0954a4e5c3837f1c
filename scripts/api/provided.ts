import ts from 'typescript';

/** Lists the members that an interface inherits through `Provided<…>` from types that have no entry on the page. */
export function providedOf(node: ts.Node): readonly ts.TypeElement[] {
  if (!ts.isInterfaceDeclaration(node)) return [];
  return (node.heritageClauses ?? []).flatMap(({ types }) => types.flatMap(providedBy));
}

/** Lists the members of `T`, if the base type is `Provided<T>` and `T` is a literal or an interface that is not exported. */
export function providedBy(base: ts.ExpressionWithTypeArguments): readonly ts.TypeElement[] {
  const [type] = base.typeArguments ?? [];
  if (base.expression.getText() !== 'Provided' || type === undefined) return [];
  if (ts.isTypeLiteralNode(type)) return type.members;
  const interfaces = base.getSourceFile().statements.filter(ts.isInterfaceDeclaration);
  return (
    interfaces.find(({ name, modifiers }) => name.text === type.getText() && modifiers === undefined)?.members ?? []
  );
}
