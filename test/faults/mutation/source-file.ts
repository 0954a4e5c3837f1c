import { readdirSync, readFileSync } from 'node:fs';
import ts from 'typescript';
import { PARTS, type Part } from './parts.ts';

/** A place in a file, as Stryker's reports give it: lines and columns start at 1. */
export interface Position {
  readonly line: number;
  readonly column: number;
}

/** A function, a constant, or a member of a class. */
export interface Declaration {
  /** `name`, or `Class.name`. */
  readonly name: string;
  readonly start: Position;
  readonly end: Position;
  readonly code: string;
}

const SRC = new URL('../../../src/', import.meta.url);

/** Lists the files of a part that are mutated, by their paths below `src/`. */
export function filesOf({ directory, files }: Part): readonly string[] {
  const names = files === undefined ? readdirSync(new URL(directory, SRC)) : Object.keys(files);
  return names.filter((name) => !name.endsWith('.md')).map((name) => `${directory}/${name}`);
}

export function mutatedFiles(): readonly string[] {
  return Object.values(PARTS).flatMap(filesOf);
}

/**
 * Returns the declarations of a file that are mutated.
 * @throws if `PARTS` names one that the file lacks.
 */
export function selectedIn(path: string): readonly Declaration[] {
  const part = Object.values(PARTS).find((one) => filesOf(one).includes(path));
  const all = declarationsIn(readFileSync(new URL(path, SRC), 'utf8'));
  const names = part?.files?.[path.slice(part.directory.length + 1)];
  const missing = names?.filter((name) => !all.some((one) => one.name === name)) ?? [];
  if (missing.length > 0)
    throw new Error(`src/${path} has no ${missing.join(', ')}. Update test/faults/mutation/parts.ts.`);
  return all.filter(({ name }) => names?.includes(name) ?? true);
}

/** Puts code on one line, so that a reason does not depend on its formatting. */
export function oneLine(code: string): string {
  return code.replace(/\s+/g, ' ');
}

function declarationsIn(text: string): readonly Declaration[] {
  const source = ts.createSourceFile('source.ts', text, ts.ScriptTarget.Latest, true);
  const positionAt = (offset: number): Position => {
    const { line, character } = source.getLineAndCharacterOfPosition(offset);
    return { line: line + 1, column: character + 1 };
  };
  const declared = (name: string, node: ts.Node): Declaration => ({
    name,
    start: positionAt(node.getStart()),
    end: positionAt(node.getEnd()),
    code: oneLine(node.getText()),
  });
  return source.statements.flatMap((node) => {
    if (ts.isFunctionDeclaration(node)) return [declared(`${node.name?.text}`, node)];
    if (ts.isVariableStatement(node))
      return node.declarationList.declarations.map((one) => declared(one.name.getText(), one));
    if (!ts.isClassDeclaration(node)) return [];
    return node.members.map((one) => declared(`${node.name?.text}.${one.name?.getText() ?? 'constructor'}`, one));
  });
}
