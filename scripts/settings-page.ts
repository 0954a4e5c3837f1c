import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import ts from 'typescript';
import { SETTING_SPECS, type SettingName } from '../src/common/settings.ts';
import { docstringOf } from './api/docstring.ts';

const SOURCE = fileURLToPath(new URL('../src/common/settings.ts', import.meta.url));

/** When to change a setting. Nobody should need to change those that are not here. */
const CHANGE: Partial<Record<SettingName, string>> = {
  valueBytesMax: 'Keep `max_payload` of the NATS servers at least 4,096 bytes higher.',
  pendingOperationsMax: 'Lower it if members run out of memory under load.',
  pendingBytesMax: 'Lower it for the same reason.',
  operationTimeoutMs: "Raise it, and the clients' timeouts, for [slow disks or links](LIMITS.md#slow-members).",
  phaseTimeoutMs:
    'Lowering it also shrinks journal pages, background reads, and batches between regions. Slow disks need no change.',
  chargeSilentMs: 'Raise it if the leader changes while all members run.',
  homeAwayMs: 'Upgrades and rollbacks need no change.',
  heartbeatMs: 'Raise it with `peerSilentMs` if members pause for seconds.',
  peerSilentMs:
    'Raise it if running members are reported as down. Requests then leave a [silent member](SERVICE.md#a-silent-member) later.',
  catchUpPercent: 'Raise it if a member is far behind and its CPU is idle.',
  drainTimeoutMs: 'Keep it below the time after which your supervisor kills the process.',
  decisionsBytesMax: 'Raise it if clients often read the same old registers.',
};

const HEAD = `# Settings of a member

The defaults suit most clusters. To change a setting, give all members the same value, and restart
them one after the other. Use a flag or a variable:

    stele node --data /var/lib/stele --setting operationTimeoutMs=3000 --setting phaseTimeoutMs=800
    STELE_SETTING=operationTimeoutMs=3000,phaseTimeoutMs=800 stele node --data /var/lib/stele

An embedded member takes \`createNode({ settings })\`. A member's \`/status\` shows the settings that
differ from their defaults.

Every setting is a whole number in the unit that its name says. With a fraction, or a value out of
range, the member does not start, and its error gives the range.
`;

/** The page of all settings, made from their rules and docstrings. */
export function settingsPage(): string {
  const names = Object.keys(SETTING_SPECS) as SettingName[];
  const does = docstrings();
  const initial = (name: SettingName) => SETTING_SPECS[name].initial.toLocaleString('en');
  const rows = names
    .filter((name) => CHANGE[name] !== undefined)
    .map((name) => `| \`${name}\` | ${initial(name)} | ${does.get(name)} ${CHANGE[name]} |`);
  const others = names.filter((name) => CHANGE[name] === undefined).map((name) => `- \`${name}\`: ${initial(name)}`);
  return `${HEAD}
## Settings for operators

The **leader** is the member that takes the writes. Normally that is the **home**, the first in the
list of members.

| setting | default | what it is, and when to change it |
| --- | ---: | --- |
${rows.join('\n')}

## Internal settings

Change these only to measure their effect. They are explained in
[\`settings.ts\`](../src/common/settings.ts), from which \`npm run docs\` generates this page.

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
