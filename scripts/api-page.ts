import { fileURLToPath } from 'node:url';
import ts from 'typescript';
import { describe } from './api/declaration.ts';
import { errorItem, typeItem } from './api/summary.ts';

const ENTRIES = [
  [
    'stele',
    'src/index.ts',
    'The library for services. [GUIDE.md](GUIDE.md) has examples. Names and values have [limits](SERVICE.md#limits).\nIn a `pattern`, `*` stands for one token, and `>` at the end for all that follow.',
  ],
  ['stele/node', 'src/node/index.ts', 'A member in your own process. It exports the errors of `stele` too.'],
  [
    'stele/recipes',
    'src/recipes/index.ts',
    'Common uses of registers. [RECIPES.md](RECIPES.md) has an example of each, and its limits.',
  ],
  [
    'stele/testing',
    'src/testing/index.ts',
    '[TEST-YOUR-SERVICE.md](TEST-YOUR-SERVICE.md) describes the faults, and has examples.',
  ],
] as const;

const HEAD = `# API

This page lists every export of the package, with the first paragraph of its docstring. Your editor
shows the rest: the types and limits of parameters, when each error is thrown, and examples. Under
"Other types", each link leads to a declaration that explains the fields. \`npm run docs\` generates
the page.

All fields are read-only, and every function throws a \`BadInputError\` for an invalid argument. The
[rules for loops](#loops) are at the end.
`;

const LOOPS = `## Loops

\`writeMany\`, \`readMany\`, \`list\`, \`watch\`, \`decisions\` and \`SharedLog.read\` return async iterables
that all follow these rules.

| when | what happens |
| --- | --- |
| you call the method | Invalid arguments throw. \`watch\` and \`from: 'now'\` count from here. |
| the loop begins | All other work begins. One call serves one loop. |
| you await \`writeMany(…)\` instead | It runs the loop, and returns an array of all outcomes. |
| \`break\`, or the body throws | Nothing more is sent, retried or acknowledged, and the source is closed. |
| the \`signal\` is aborted | The same, and the loop throws the reason instead of its next item. |
| the source throws | The loop yields the outcomes of what was begun, then throws that error. |
| the connection closes | The loop yields what it has, then throws a \`RefusedError\`. |
| afterwards | No subscription or consumer remains on the server, except a \`durable\`. If the connection closed, its consumer expires within a minute. |

An array is copied at the call, but each value is encoded when its write begins. Writes that were in
flight at the end may take effect: give each an \`opId\` to settle them.

At most 2,000 operations run ahead of a loop, fewer if the link is slow, with about 32 MiB of
values. \`decisions\` fetches up to 256 at a time, and can [drain](STREAM.md#read-it): its loop
ends, and the jobs under way are still acknowledged.
`;

/** The main types, in the order in which a reader needs them. */
const MAIN = ['RegisterClient', 'Registers', 'ClientMethods', 'PingMethods', 'SteleNode'];

/** Types whose parts are not listed, because nobody writes them by hand. */
const OPAQUE = [
  'Connection',
  'GivenConnection',
  'HonoContext',
  'NodeRequest',
  'NodeResponse',
  'Settings',
  'StandardSchema',
];

/** Beside functions, classes and the main types: those that callers fill in, and results with methods. */
const SHOWN_WHOLE = /^(Codec|Decisions|KeptDecision|Listing|TestRegisters|\w+(Options|Settings))$/;

function isShownWhole(name: string, node: ts.Declaration): boolean {
  return ts.isFunctionDeclaration(node) || ts.isClassDeclaration(node) || MAIN.includes(name) || SHOWN_WHOLE.test(name);
}

/** The page of everything that the package exports, made from its declarations and their docstrings. */
export function apiPage(): string {
  const root = fileURLToPath(new URL('../', import.meta.url));
  const files = ENTRIES.map(([, file]) => root + file);
  const program = ts.createProgram(files, { noLib: true, types: [], allowImportingTsExtensions: true });
  const checker = program.getTypeChecker();
  const seen = new Set<ts.Declaration>();
  const sections = ENTRIES.map(([name, , what], index) => {
    const file = program.getSourceFile(files[index] ?? '');
    const module = file && checker.getSymbolAtLocation(file);
    const found = (module === undefined ? [] : checker.getExportsOfModule(module)).flatMap((symbol) => {
      const target = symbol.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(symbol) : symbol;
      const [declaration] = target.declarations ?? [];
      if (declaration === undefined || seen.has(declaration)) return [];
      seen.add(declaration);
      return [{ name: symbol.name, declaration }];
    });
    found.sort((a, b) => rankOf(a) - rankOf(b) || (a.name < b.name ? -1 : 1));
    const [described, types, errors]: [string[], string[], string[]] = [[], [], []];
    for (const { name: exported, declaration } of found) {
      if (ts.isClassDeclaration(declaration) && /(?<!^Stele)Error$/.test(exported)) {
        errors.push(errorItem(exported, declaration));
      } else if (isShownWhole(exported, declaration)) {
        described.push(describe(exported, declaration));
      } else types.push(typeItem(exported, declaration, !OPAQUE.includes(exported)));
    }
    const list = (title: string, items: string[]) => (items.length === 0 ? [] : [`### ${title}`, items.join('\n')]);
    return [`## ${name}`, what, ...described, ...list('Errors', errors), ...list('Other types', types)].join('\n\n');
  });
  return `${HEAD}\n${sections.join('\n\n')}\n\n${LOOPS}`;
}

/** Functions come first, then what they return, then other types, then errors. */
function rankOf({ name, declaration }: { name: string; declaration: ts.Declaration }): number {
  if (name.endsWith('Error')) return 3;
  if (ts.isFunctionDeclaration(declaration)) return 0;
  if (MAIN.includes(name)) return 1 + MAIN.indexOf(name) / MAIN.length;
  return ts.isClassDeclaration(declaration) ? 1 : 2;
}
