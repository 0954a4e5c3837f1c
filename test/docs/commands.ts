import { readPage } from './page.ts';

/** The deployments of docs/DEPLOY.md. */
export type Deployment = 'systemd' | 'Compose' | 'Kubernetes';

/** A block of commands in a page. */
export interface Commands {
  /** The deployment that the block is for; undefined if it is for all. */
  readonly of: Deployment | undefined;
  readonly text: string;
}

/** Reads the blocks of commands below a heading, in order. A paragraph or a step before a block says which deployment it is for. */
export function commandsBelow(path: string, heading: string): readonly Commands[] {
  const section = readPage(path)
    .split(/^#+ /m)
    .find((part) => part.startsWith(`${heading}\n`));
  if (section === undefined) throw new Error(`${path} has no heading "${heading}"`);
  return section.split(/^ *```sh\n/m).flatMap((part, at, all) => {
    const before = all[at - 1];
    if (before === undefined) return [];
    const [text = ''] = part.split(/^ *```$/m);
    const [last = ''] = before
      .trimEnd()
      .split(/\n\s*\n/)
      .slice(-1);
    const of = /^\s*(systemd|Compose|Kubernetes)\b/.exec(last)?.[1] as Deployment | undefined;
    return [{ of, text: text.replaceAll(/^ {3}/gm, '') }];
  });
}

/** Adds the flag that the runbook tells an operator to add, once a recovery has said what may be lost. */
export function acceptingLoss(commands: string): string {
  return commands.replaceAll(/stele restore|stele members rewrite|restore\.sh/g, '$& --accept-loss');
}
