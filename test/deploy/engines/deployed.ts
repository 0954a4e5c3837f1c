import assert from 'node:assert/strict';
import { commandsBelow, type Deployment } from '../../docs/commands.ts';
import type { Shell } from './shell.ts';

export const DEPLOY = 'docs/DEPLOY.md';
export const OPERATIONS = 'docs/OPERATIONS.md';
export const RUNBOOK = 'docs/RUNBOOK.md';
export const MEMBERS = ['n1', 'n2', 'n3'] as const;
export type Id = (typeof MEMBERS)[number];

/** A cluster that was installed as docs/DEPLOY.md says, and the faults that it can be given. */
export interface Deployed {
  readonly name: Exclude<Deployment, 'Kubernetes'>;
  /** The shell of the operator, before the runbook's first line. */
  readonly operator: Shell;
  /** A shell in which `stele` is the user `writer`. */
  readonly writer: Shell;
  /** Runs commands that the runbook gives for this deployment, for some members. */
  readonly runFor: (ids: readonly Id[], commands: string) => Promise<string>;
  /** Kills the process of a member. Undefined if it is out of reach. */
  readonly crash: ((id: Id) => Promise<unknown>) | undefined;
  /** Puts an empty disk in place of the member's, and starts the member. */
  readonly loseDisk: (id: Id) => Promise<unknown>;
  /** Runs commands in the directory of a stopped member. */
  readonly inStore: (id: Id, commands: string) => Promise<unknown>;
  /** Copies a member's directory to the operator, as `old-<id>`. Absent if the runbook has commands for that. */
  readonly copyStore?: (id: Id) => Promise<unknown>;
  /** Waits until a member has ended with exit code 4. */
  readonly untilRefused: (id: Id) => Promise<unknown>;
  /** The steps that only this deployment has, by their titles. */
  readonly ownSteps: (cluster: Checks) => Readonly<Record<string, () => Promise<unknown>>>;
}

interface Checks {
  /** Writes a new register. */
  readonly write: () => Promise<void>;
  /** Waits until all members serve, and checks every register that was written. */
  readonly untilWhole: () => Promise<void>;
}

/** Returns a block of commands below a heading, by its position there. */
export function blockOf(page: string, heading: string, at = 0): string {
  const block = commandsBelow(page, heading)[at];
  assert(block !== undefined, `${page} has no block ${at + 1} below "${heading}"`);
  return block.text;
}

/** Reports a step, and runs it. */
export async function step<Result>(title: string, run: () => Promise<Result>): Promise<Result> {
  console.log(`  ${title}`);
  return await run();
}
