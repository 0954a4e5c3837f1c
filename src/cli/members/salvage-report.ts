import type { Doubt } from '../../admin/recovery/doubt.ts';
import type { Damage, Salvaged } from '../../admin/recovery/salvage.ts';
import { describeLoss } from './loss-report.ts';

/** The most names or entries that are printed. `--json` has all. */
const SHOWN_MAX = 1_000;

/** Describes the damage, and what may be missing, for the operator. */
export function describeSalvage({ damage, loss }: Salvaged): string {
  const lines = damage.map(describeDamage);
  if (loss.isNone) {
    return [
      ...lines,
      'Nothing is lost, unless one of these stores is an old copy: a majority accounts for every register.',
    ].join('\n');
  }
  const doubts = describeDoubt(loss.doubt);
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

function describeDoubt({ names, unnamed, mayBeMore, rules }: Doubt): string[] {
  const lines: string[] = [];
  if (names.length > 0) {
    const what = `In doubt: these ${names.length} registers may be missing, or have a value that did not win:`;
    lines.push([what, ...shown(names)].join('\n  '));
  }
  if (unnamed > 0) lines.push(`In doubt: up to ${unnamed} registers whose names cannot be read.`);
  if (mayBeMore) lines.push('In doubt: an unknown number of registers at the end of a journal.');
  if (rules.length > 0) {
    lines.push(
      `In doubt: the rules of retirement in the log entries ${shown(rules).join(', ')}, and perhaps later ones. Their names may be open again, with their old values, or a --keep that was ended may apply again. Compare "stele retired" with your records, and repeat each "stele retire" that is missing.`,
    );
  }
  return lines;
}

function shown(all: readonly (string | number)[]): (string | number)[] {
  const more = all.length - SHOWN_MAX;
  return more <= 0 ? [...all] : [...all.slice(0, SHOWN_MAX), `and ${more} more, which --json lists`];
}
