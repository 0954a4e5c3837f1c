import { join } from 'node:path';
import ts from 'typescript';

/*
 * Compares the exported types of two releases, from their sources.
 *
 * The compiler alone is too lenient: it lets a method narrow its parameters and an optional field disappear. It is also
 * too strict: two copies of a class with private fields never match. So this walks both types side by side, and asks
 * the compiler only about the parts that have no members.
 */

const ROOT = join(import.meta.dirname, '../../..');
const ENTRIES = ['index.ts', 'node/index.ts', 'recipes/index.ts', 'testing/index.ts'];
const OPTIONS: ts.CompilerOptions = {
  target: ts.ScriptTarget.ES2022,
  lib: ['lib.es2023.d.ts'],
  module: ts.ModuleKind.NodeNext,
  strict: true,
  exactOptionalPropertyTypes: true,
  types: ['node'],
  typeRoots: [join(ROOT, 'node_modules/@types')],
};

/** A program `gets` a value of the new type where it expects the old one, or `passes` one of the old type as the new. */
type Use = 'gets' | 'passes';
const USES: readonly Use[] = ['gets', 'passes'];

/** Parsing takes most of the time, and comparisons share most files. */
const parsed = new Map<string, ts.SourceFile | undefined>();

/**
 * Lists the ways in which the exports of a checkout break programs of an earlier one, such as `gets Settings.lingerMs`.
 * Every exported type is compared in both directions, because programs build doubles of results and read their options.
 */
export function typeBreaks(earlier: string, later: string): string[] {
  const host = ts.createCompilerHost(OPTIONS);
  const read = host.getSourceFile;
  host.getSourceFile = (path, language) => {
    if (!parsed.has(path)) parsed.set(path, read(path, language));
    return parsed.get(path);
  };
  const entriesOf = (folder: string) => ENTRIES.map((entry) => join(folder, 'src', entry));
  const program = ts.createProgram([...entriesOf(earlier), ...entriesOf(later)], OPTIONS, host);
  const checker = program.getTypeChecker();
  const exportsOf = (path: string) => {
    const file = program.getSourceFile(path);
    const module = file && checker.getSymbolAtLocation(file);
    const symbols = module === undefined ? [] : checker.getExportsOfModule(module);
    return new Map(
      symbols.map((symbol) => [
        symbol.name,
        symbol.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(symbol) : symbol,
      ]),
    );
  };
  const [before, after] = [entriesOf(earlier).map(exportsOf), entriesOf(later).map(exportsOf)];
  if (before[0]?.size === 0) throw new Error(`${earlier} exports nothing.`);
  const pairs = new Map<ts.Symbol, ts.Symbol>();
  const gone = before.flatMap((symbols, at) =>
    [...symbols].flatMap(([name, old]) => {
      const now = after[at]?.get(name);
      if (now === undefined) return `lacks ${name} of ${ENTRIES[at]}`;
      pairs.set(old, now);
      return [];
    }),
  );
  const comparison = new Comparison(checker, pairs);
  return [...new Set([...gone, ...[...pairs].flatMap(([old, now]) => comparison.ofExport(old, now))])].sort();
}

class Comparison {
  readonly #checker: ts.TypeChecker;
  /** The earlier exports, each with its successor. */
  readonly #exports: ReadonlyMap<ts.Symbol, ts.Symbol>;
  /** The comparisons under way. A recursive type meets one of them again. */
  readonly #open: (readonly [ts.Type, ts.Type, Use])[] = [];

  constructor(checker: ts.TypeChecker, exports: ReadonlyMap<ts.Symbol, ts.Symbol>) {
    this.#checker = checker;
    this.#exports = exports;
  }

  ofExport(old: ts.Symbol, now: ts.Symbol): string[] {
    const { name } = old;
    const breaks: string[] = [];
    if (old.flags & ts.SymbolFlags.Value) {
      breaks.push(...this.#parts(this.#checker.getTypeOfSymbol(old), this.#checker.getTypeOfSymbol(now), 'gets', name));
    }
    if (old.flags & ts.SymbolFlags.Type) {
      const [oldType, newType] = [
        this.#checker.getDeclaredTypeOfSymbol(old),
        this.#checker.getDeclaredTypeOfSymbol(now),
      ];
      // Programs get the instances of a class from its constructor.
      const uses = old.flags & ts.SymbolFlags.Class ? USES.slice(0, 1) : USES;
      breaks.push(...uses.flatMap((use) => this.#parts(oldType, newType, use, name)));
      breaks.push(...this.#typeParameters(this.#parametersOf(old), this.#parametersOf(now), name));
    }
    return breaks;
  }

  #compare(old: ts.Type, now: ts.Type, use: Use, path: string): string[] {
    if (old === now || this.#open.some((open) => open[0] === old && open[1] === now && open[2] === use)) return [];
    const [oldName, newName] = [old.aliasSymbol ?? old.getSymbol(), now.aliasSymbol ?? now.getSymbol()];
    const [oldArguments, newArguments] = [this.#argumentsOf(old), this.#argumentsOf(now)];
    // An exported type is compared once, under its own name. `Promise` and its like do not change.
    const isExported = oldName !== undefined && this.#exports.get(oldName) === newName;
    const isShared = oldName !== undefined && oldName === newName && old.aliasSymbol === undefined;
    if (isExported || (isShared && oldArguments.length > 0)) {
      return oldArguments.flatMap((type, at) => this.#compare(type, newArguments[at] ?? type, use, path));
    }
    this.#open.push([old, now, use]);
    const breaks = this.#parts(old, now, use, path);
    this.#open.pop();
    return breaks;
  }

  #parts(old: ts.Type, now: ts.Type, use: Use, path: string): string[] {
    const checker = this.#checker;
    const [source, target] = use === 'gets' ? [now, old] : [old, now];
    if (isParameter(now) && !isParameter(old)) {
      return this.#compare(old, now.getDefault() ?? now.getConstraint() ?? checker.getUnknownType(), use, path);
    }
    if (checker.isTypeAssignableTo(checker.getUnknownType(), target)) return [];
    if (old.isUnion() || now.isUnion()) return this.#alternatives(old, now, use, path);
    if (checker.isTupleType(old) && checker.isTupleType(now))
      return this.#members(old, now, use, path, /^(\d+|length)$/);
    if (hasMembers(old) && hasMembers(now)) {
      return [...this.#members(old, now, use, path), ...this.#signatures(old, now, use, path)];
    }
    // Types that depend on a type parameter have only their text.
    const textOf = (type: ts.Type) =>
      checker.typeToString(type, undefined, ts.TypeFormatFlags.InTypeAlias | ts.TypeFormatFlags.NoTruncation);
    return checker.isTypeAssignableTo(source, target) || textOf(old) === textOf(now) ? [] : [`${use} ${path}`];
  }

  /** Finds a match for each alternative of the source. Without one, the closest alternative shows the difference. */
  #alternatives(old: ts.Type, now: ts.Type, use: Use, path: string): string[] {
    const [sources = [], targets = []] = (use === 'gets' ? [now, old] : [old, now]).map((type) =>
      type.isUnion() ? type.types : [type],
    );
    const compare = (source: ts.Type, target: ts.Type) =>
      use === 'gets' ? this.#compare(target, source, use, path) : this.#compare(source, target, use, path);
    return sources.flatMap((source) => {
      if (source.flags & ts.TypeFlags.Never) return [];
      let closest: string[] | undefined;
      for (const target of targets) {
        const breaks = compare(source, target);
        if (breaks.length === 0) return [];
        const isComparable = hasMembers(source) && hasMembers(target);
        if (isComparable && breaks.length < (closest?.length ?? Infinity)) closest = breaks;
      }
      return closest ?? [`${use} ${path}`];
    });
  }

  #members(old: ts.Type, now: ts.Type, use: Use, path: string, only = /./): string[] {
    const checker = this.#checker;
    const [before, after] = [publicMembersOf(old), publicMembersOf(now)];
    const breaks = [...new Set([...before.keys(), ...after.keys()])]
      .filter((name) => only.test(name))
      .flatMap((name) => {
        const [oldMember, newMember, at] = [before.get(name), after.get(name), `${path}.${name}`];
        const [source, target] = use === 'gets' ? [newMember, oldMember] : [oldMember, newMember];
        const isDemanded = isRequired(target) && !isRequired(source);
        // An object literal with a field that is gone does not compile, even if the field was optional.
        if (isDemanded || newMember === undefined) return `${use} ${at}`;
        if (oldMember === undefined) return [];
        return this.#compare(checker.getTypeOfSymbol(oldMember), checker.getTypeOfSymbol(newMember), use, at);
      });
    const indexed = checker.getIndexInfosOfType(old).flatMap(({ keyType, type }) => {
      const successor = checker.getIndexInfosOfType(now).find((info) => info.keyType === keyType);
      return successor === undefined ? `${use} ${path}[]` : this.#compare(type, successor.type, use, `${path}[]`);
    });
    return [...breaks, ...indexed];
  }

  /** Checks that each earlier overload has a successor. Programs implement a function for its earlier overloads. */
  #signatures(old: ts.Type, now: ts.Type, use: Use, path: string): string[] {
    return [ts.SignatureKind.Call, ts.SignatureKind.Construct].flatMap((kind) =>
      this.#checker.getSignaturesOfType(old, kind).flatMap((signature) => {
        const tries = this.#checker
          .getSignaturesOfType(now, kind)
          .map((next) => this.#call(signature, next, use, path));
        return tries.sort((a, b) => a.length - b.length)[0] ?? [`${use} ${path}()`];
      }),
    );
  }

  /** The arguments of a function travel in the opposite direction of its result. */
  #call(old: ts.Signature, now: ts.Signature, use: Use, path: string): string[] {
    const checker = this.#checker;
    const opposite = use === 'gets' ? 'passes' : 'gets';
    const [called, declared] = use === 'gets' ? [now, old] : [old, now];
    const isFewer = use === 'gets' && now.parameters.length < old.parameters.length;
    const requiredOf = ({ parameters }: ts.Signature) =>
      parameters.filter(
        ({ valueDeclaration: node }) => node && ts.isParameter(node) && !checker.isOptionalParameter(node),
      );
    const isMore = requiredOf(called).length > (use === 'gets' ? requiredOf(declared) : declared.parameters).length;
    const guardOf = (signature: ts.Signature) => checker.getTypePredicateOfSignature(signature)?.type;
    return [
      ...(isFewer || isMore ? [`${opposite} ${path}()`] : []),
      ...old.parameters.flatMap((parameter, at) => {
        const successor = now.parameters[at];
        if (successor === undefined) return [];
        const [before, after] = [checker.getTypeOfSymbol(parameter), checker.getTypeOfSymbol(successor)];
        return this.#compare(before, after, opposite, `${path}(${at + 1})`);
      }),
      ...this.#compare(
        guardOf(old) ?? old.getReturnType(),
        (guardOf(old) && guardOf(now)) ?? now.getReturnType(),
        use,
        `${path}()`,
      ),
      ...this.#typeParameters(old.typeParameters ?? [], now.typeParameters ?? [], path),
    ];
  }

  /** Checks that type arguments are accepted as before, and that those left out mean the same. */
  #typeParameters(old: readonly ts.Type[], now: readonly ts.Type[], path: string): string[] {
    const unknown = this.#checker.getUnknownType();
    const added = old.length === 0 ? [] : now.slice(old.length).filter((type) => type.getDefault() === undefined);
    return [...old, ...added].flatMap((before, index) => {
      const [after, at] = [now[index], `${path}<${index + 1}>`];
      if (after === undefined || added.includes(before)) return `passes ${at}`;
      const [oldDefault, newDefault] = [before.getDefault(), after.getDefault()];
      if (oldDefault !== undefined && newDefault === undefined) return `passes ${at}`;
      return [
        ...this.#compare(before.getConstraint() ?? unknown, after.getConstraint() ?? unknown, 'passes', at),
        ...USES.flatMap((use) => (oldDefault && newDefault ? this.#compare(oldDefault, newDefault, use, at) : [])),
      ];
    });
  }

  #parametersOf({ declarations: [declaration] = [] }: ts.Symbol): ts.Type[] {
    const nodes = ts.getEffectiveTypeParameterDeclarations(declaration as ts.DeclarationWithTypeParameters);
    return nodes.map((node) => this.#checker.getTypeAtLocation(node));
  }

  #argumentsOf(type: ts.Type): readonly ts.Type[] {
    if (type.aliasSymbol !== undefined) return type.aliasTypeArguments ?? [];
    const isReference =
      type.flags & ts.TypeFlags.Object && (type as ts.ObjectType).objectFlags & ts.ObjectFlags.Reference;
    return isReference ? this.#checker.getTypeArguments(type as ts.TypeReference) : [];
  }
}

function isParameter({ flags }: ts.Type): boolean {
  return (flags & ts.TypeFlags.TypeParameter) !== 0;
}

function hasMembers(type: ts.Type): boolean {
  return type.isIntersection() ? type.types.some(hasMembers) : (type.flags & ts.TypeFlags.Object) !== 0;
}

function isRequired(member: ts.Symbol | undefined): boolean {
  return member !== undefined && (member.flags & ts.SymbolFlags.Optional) === 0;
}

function publicMembersOf(type: ts.Type): Map<string, ts.Symbol> {
  const members = type.getProperties().filter(({ name }) => !name.startsWith('#') && name !== 'prototype');
  // The compiler calls `[Symbol.iterator]` `__@iterator@12`.
  return new Map(members.map((member) => [member.name.replace(/^__@(\w+)@\d+$/, '[$1]'), member]));
}
