import type { Damage, SalvageAssessment } from '../admin/recovery/salvage.ts';
import type { Doubt, Superseded } from '../admin/recovery/salvage-verdict.ts';
import { describeLoss, describeMissingLogs } from './loss-report.ts';

/** The most names or entries that are printed. `--json` has all. */
const SHOWN_MAX = 1_000;

/** The number of saved registers is known only once the new stores exist. */
type Salvage = SalvageAssessment & { readonly registers?: number };

/** Describes the damage, and what may be missing, for the operator. */
export function describeSalvage(made: Salvage): string {
  const { damage, loss, missingLogs, superseded } = made;
  const lines = [...damage.map(describeDamage), ...(missingLogs.length > 0 ? [describeMissingLogs(missingLogs)] : [])];
  if (loss.isNone) {
    return [
      ...lines,
      'Nothing is lost, unless one of these stores is an old copy: a majority accounts for every register.',
    ].join('\n');
  }
  lines.push(...superseded.map(describeSuperseded));
  const doubts = [...describeNames(loss.doubt), ...describeUnnamed(made), ...describeRules(loss.doubt)];
  if (loss.lacksMajority && (loss.lost.length > 0 || loss.mayHaveEnded)) {
    lines.push(`${damage.length === 0 ? '' : 'Apart from the damage: '}${describeLoss(loss)}`);
  } else if (doubts.length === 0) lines.push('These stores cannot prove that the cluster had no other registers.');
  return [...lines, ...doubts, 'Acknowledged writes may be missing. Keep the old directories.'].join('\n');
}

function describeDamage({ data, unreadableCommits, isEndCertain }: Damage): string {
  const findings = [
    ...(unreadableCommits === 0 ? [] : [`${unreadableCommits} of its commits cannot be read`]),
    ...(isEndCertain ? [] : ['its last commits may be missing']),
  ];
  return `The store in ${data} is damaged: ${findings.join(', and ')}.`;
}

function describeSuperseded({ data, by, isCertain }: Superseded): string {
  return `The store in ${data} proves nothing about later writes, because ${by} ${isCertain ? 'is' : 'may be'} newer.`;
}

function describeNames({ names, agreed }: Doubt): string[] {
  const isAgreed = new Set(agreed);
  const others = names.filter((name) => !isAgreed.has(name));
  const lists = [
    [`In doubt: these ${others.length} registers may be missing, or have a value that did not win:`, others],
    [
      `In doubt, but probably safe: a majority of the members has the same vote for each of these ${agreed.length} registers. Such a vote can lose only in a change of members or a restart of the home, which the stores cannot rule out:`,
      agreed,
    ],
  ] as const;
  return lists.flatMap(([what, some]) => (some.length === 0 ? [] : [what, ...shown(some)].join('\n  ')));
}

function describeUnnamed({ loss: { doubt, lacksMajority }, registers, mostRegisters }: Salvage): string[] {
  const lines: string[] = [];
  if (doubt.unnamed > 0) {
    const isCovered = !lacksMajority && mostRegisters !== null && registers !== undefined && registers >= mostRegisters;
    const comfort = isCovered
      ? ` They were probably saved from other stores: no store had more than ${mostRegisters}.`
      : '';
    lines.push(`In doubt: up to ${doubt.unnamed} registers whose names cannot be read.${comfort}`);
  }
  if (doubt.mayBeMore) {
    lines.push('In doubt: an unknown number of registers at the end of a journal, and any "stele retire" among them.');
  }
  return lines;
}

function describeRules({ rules }: Doubt): string[] {
  if (rules.length === 0) return [];
  return [
    `In doubt: any rules of retirement in the log entries ${shown(rules).join(', ')}, and in later ones. Their names may be open again, with their old values, or a --keep that was ended may apply again. Compare "stele retired" with your records, and repeat each "stele retire" that is missing.`,
  ];
}

function shown(all: readonly (string | number)[]): (string | number)[] {
  const more = all.length - SHOWN_MAX;
  return more <= 0 ? [...all] : [...all.slice(0, SHOWN_MAX), `and ${more} more, which --json lists with --accept-loss`];
}
