import type { AnyStateMachine, StateNode } from 'xstate';
import { reconfigurationMachine } from '../src/node/cluster/change/reconfiguration-machine.ts';
import { floorRaiserMachine } from '../src/node/cluster/leadership/floor-raiser-machine.ts';
import { leadershipMachine } from '../src/node/cluster/leadership/leadership-machine.ts';
import { processMachine } from '../src/node/process-machine.ts';
import { acceptorMachine } from '../src/node/roles/acceptor/acceptor-machine.ts';
import { memberMachine } from '../src/node/roles/member-machine.ts';
import { proposerMachine } from '../src/node/roles/proposer/proposer-machine.ts';
import { readerMachine } from '../src/node/roles/reader/reader-machine.ts';
import { wrapped } from './api/docstring.ts';
import { acceptorChart, merged, roundChart } from './paper-charts.ts';

const CHARTS: readonly (readonly [title: string, text: string, machine: AnyStateMachine])[] = [
  ['A process', 'The life of one process, through all of its epochs.', processMachine],
  ['A member', 'The life of a process within one epoch.', memberMachine],
  ['Acceptor', 'It handles waiting messages as a batch: one commit, then the replies.', acceptorMachine],
  [
    'In charge',
    'The member in charge subscribes to the subjects of writes, so NATS routes them to it.',
    leadershipMachine,
  ],
  ['Raising the floor', 'It regains one round trip while the home is away, and after its return.', floorRaiserMachine],
  [
    'Reconfiguration',
    'It takes the member from one epoch to the next, when the members change.',
    reconfigurationMachine,
  ],
  ['Proposer', 'Each worker drives one batch of proposals at a time through the phases.', proposerMachine],
  ['Reader', 'Each worker drives one batch of inquiries at a time.', readerMachine],
];

type Node = StateNode;
type Transition = Node['transitions'] extends Map<string, (infer T)[]> ? T : never;

/** The state charts of all machines, as a page of Markdown with Mermaid diagrams, drawn from the machines themselves. */
export function stateCharts(): string {
  const sections = CHARTS.map(
    ([title, text, machine]) =>
      `## ${title}\n${wrapped(text + inEveryState(machine))}\n\n\`\`\`mermaid\n${diagramOf(machine)}\n\`\`\`\n\n${notesOf(machine.root).join('\n')}\n`,
  );
  return `# State charts
Drawn by \`npm run docs\`; a test fails when they differ from the code.

## An acceptor and one register
Paxos Made Simple §2.2 and §2.3, drawn by sending every request to \`protocol/acceptor.ts\`. A label
is a request, then its reply after a slash. Each change is on disk before the reply is sent.

\`\`\`mermaid
${acceptorChart()}
\`\`\`

## The rounds of one proposal
Drawn by sending every reply to \`protocol/proposer.ts\` and \`protocol/round-zero.ts\`. A label is the
reply that completed a majority or settled the round alone. A register that is beaten starts another
round at a higher ballot.

\`\`\`mermaid
${roundChart()}
\`\`\`

# The machines
The machines decide the order of steps for batches of registers. A member has one of each, and a
few workers of the proposer and the reader. A label reads \`event[guard]/actions\`. A state's
\`invoke\` is a step that ends with the event \`done\`; leaving the state cancels it.

${sections.join('\n')}`;
}

function diagramOf({ root }: AnyStateMachine): string {
  return ['stateDiagram-v2', ...indented(statesOf(root))].join('\n');
}

/** Draws the states inside a state, with their transitions. */
function statesOf(parent: Node): string[] {
  const lines = parent.initial.target.map(({ key }) => `[*] --> ${key}`);
  const nodes = Object.values(parent.states) as Node[];
  // An action that most states run on entry only reports the state, and is not drawn.
  const isCommon = (name: string) => nodes.filter((node) => entriesOf(node).includes(name)).length > nodes.length / 2;
  for (const node of nodes) {
    if (node.type === 'compound') lines.push(`state ${node.key} {`, ...indented(statesOf(node)), '}');
    const entries = entriesOf(node).filter((name) => !isCommon(name));
    const does = [
      ...(entries.length > 0 ? [`entry/${entries.join(',')}`] : []),
      ...node.invoke.map(({ src }) => `invoke/${src}`),
    ];
    if (does.length > 0) lines.push(`${node.key}: ${[node.key, ...does].join('<br>')}`);
    lines.push(...merged(transitionsOf(node).flatMap((transition) => arrowsOf(node.key, transition))));
    if (node.type === 'final') lines.push(`${node.key} --> [*]`);
  }
  return lines;
}

/** Lists the descriptions of the states inside a state. */
function notesOf(parent: Node): string[] {
  return (Object.values(parent.states) as Node[]).flatMap((node) => [
    ...(node.description === undefined ? [] : [wrapped(`- \`${node.key}\`: ${node.description}`, '  ')]),
    ...notesOf(node),
  ]);
}

function entriesOf(node: Node): string[] {
  return node.entry.filter(isNamed).map(nameOf);
}

function indented(lines: readonly string[]): string[] {
  return lines.map((line) => `  ${line}`);
}

/** Describes the transitions of the whole machine, which would be an arrow at every state. */
function inEveryState({ root }: AnyStateMachine): string {
  const labels = transitionsOf(root).map((transition) => {
    const [target] = transition.target ?? [];
    return `\`${labelOf(transition)}\` ${target === undefined ? 'is handled' : `leads to \`${target.key}\``}`;
  });
  return labels.length === 0 ? '' : ` In every state, ${labels.join(', and ')}.`;
}

function transitionsOf(node: Node): Transition[] {
  return [...(node.always ?? []), ...[...node.transitions.values()].flat()];
}

function arrowsOf(from: string, transition: Transition): string[] {
  const label = labelOf(transition);
  const to = transition.target?.map(({ key }) => key) ?? [from];
  return to.map((key) => `${from} --> ${key}${label === '' ? '' : `: ${label}`}`);
}

function labelOf({ eventType, guard, actions }: Transition): string {
  const does = actions.length > 0 && `/${actions.map(nameOf).join(',')}`;
  return [eventName(eventType), guard && `[${guardName(guard)}]`, does].filter(Boolean).join('');
}

/** Names a guard, with its parameter if that is a constant. */
function guardName(guard: NonNullable<Transition['guard']>): string {
  const params = typeof guard === 'object' && 'params' in guard ? guard.params : undefined;
  return typeof params === 'string' ? `${nameOf(guard)} ${params}` : nameOf(guard);
}

function eventName(eventType: string): string {
  const [, delay] = /^xstate\.after\.(.+?)\./.exec(eventType) ?? [];
  if (delay !== undefined) return `after ${delay}`;
  const [, outcome] = /^xstate\.(done|error)\.actor\./.exec(eventType) ?? [];
  return outcome ?? eventType;
}

/** XState adds actions of its own, to start the timers of a state: they have no name. */
function isNamed(action: unknown): boolean {
  return typeof action !== 'function';
}

function nameOf(item: unknown): string {
  if (typeof item === 'object' && item !== null && 'type' in item) return String(item.type);
  return String(item);
}
