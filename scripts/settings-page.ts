import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import ts from 'typescript';
import { SETTING_SPECS, type SettingName } from '../src/common/settings.ts';
import { docstringOf } from './api/docstring.ts';

const SOURCE = fileURLToPath(new URL('../src/common/settings.ts', import.meta.url));

/** When to change a setting. Nobody should need to change those that are not here. */
const CHANGE: Partial<Record<SettingName, string>> = {
  valueBytesMax: 'For larger values. Raise `max_payload` of the NATS servers too, to at least 4,096 bytes more.',
  pendingOperationsMax: 'Lower it if members run out of memory before they refuse clients.',
  pendingBytesMax: 'Lower it if members run out of memory before they refuse clients.',
  operationTimeoutMs: 'Raise it if disks or the network need longer. Clients should keep trying for longer.',
  phaseTimeoutMs:
    'Lower it to notice a lost message sooner. That also shrinks journal pages, background reads, and batches between regions. Slow disks need no change.',
  chargeSilentMs: 'Raise it if writes move between members while all of them run.',
  homeAwayMs: 'Set 0 to keep the writes at a home that is slow.',
  heartbeatMs: 'Raise it with `peerSilentMs` if members pause for seconds.',
  peerSilentMs:
    'Raise it if members are reported as down while they run. That also delays the move of requests away from a silent member.',
  catchUpPercent: 'Raise it while a member has much to catch up with, if its processor is idle.',
  drainTimeoutMs: 'Keep it below the time after which your system kills a process that it stops.',
  decisionsBytesMax: 'Raise it if clients read the same old registers often, and there is memory.',
};

const HEAD = `# Settings of a member

Written from \`src/common/settings.ts\` by \`npm run docs\`.

Give all members the same settings, and restart them one after the other:

    stele node --data /var/lib/stele --setting operationTimeoutMs=3000 --setting phaseTimeoutMs=800
    STELE_SETTING=operationTimeoutMs=3000,phaseTimeoutMs=800 stele node --data /var/lib/stele

A program that embeds a member passes them to \`createNode({ settings })\`. Every setting is a whole
number from 1 on, in the unit that its name says; \`homeAwayMs\` can also be 0. With any other value,
a member does not start. \`/status\` of a member shows the settings that differ from their defaults.
`;

/** The page of all settings, made from their rules and docstrings. */
export function settingsPage(): string {
  const names = Object.keys(SETTING_SPECS) as SettingName[];
  const does = docstrings();
  const row = (name: SettingName, ...more: string[]) => {
    const { initial, max } = SETTING_SPECS[name];
    const numbers = [initial, max].map((number) => number.toLocaleString('en'));
    const cells = [`\`${name}\``, ...numbers, does.get(name) ?? '', ...more];
    return `| ${cells.join(' | ')} |`;
  };
  const ofOperators = names.flatMap((name) => (CHANGE[name] === undefined ? [] : [row(name, CHANGE[name])]));
  const others = names.filter((name) => CHANGE[name] === undefined).map((name) => row(name));
  return `${HEAD}
## Settings for operators

| setting | default | at most | what it is | when to change it |
| --- | ---: | ---: | --- | --- |
${ofOperators.join('\n')}

## Internal settings

Change one of these only to measure its effect.

| setting | default | at most | what it is |
| --- | ---: | ---: | --- |
${others.join('\n')}
`;
}

/** Reads the docstring of each setting. */
function docstrings(): ReadonlyMap<string, string> {
  const file = ts.createSourceFile(SOURCE, readFileSync(SOURCE, 'utf8'), ts.ScriptTarget.Latest, true);
  const type = file.statements.find(
    (node): node is ts.InterfaceDeclaration => ts.isInterfaceDeclaration(node) && node.name.text === 'Settings',
  );
  return new Map(type?.members.map((member) => [member.name?.getText() ?? '', inOneLine(docstringOf(member))]));
}

function inOneLine(text: string): string {
  if (text === '') throw new Error('A setting has no docstring: say in src/common/settings.ts what it is.');
  return text.replaceAll('\n', ' ');
}
