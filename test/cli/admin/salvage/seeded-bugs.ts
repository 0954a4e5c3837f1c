import type { Edit } from '../../../support/edited-source.ts';

/** A mistake in the code that ships, and a history with a trial in which the checker has found it. */
interface SeededBug extends Edit {
  readonly name: string;
  readonly found: readonly [history: number, trial: number];
}

const EXAMINE = 'cli/admin/recovery/examine.ts';
const VERDICT = 'cli/admin/recovery/salvage-verdict.ts';

/** At least one for each condition of the proof in src/cli/admin/recovery/README.md. */
export const SEEDED_BUGS: readonly SeededBug[] = [
  {
    name: 'a minority counts as a majority',
    file: VERDICT,
    from: 'this.#lossOf(fits).isNone',
    to: 'this.stores.some(fits)',
    found: [1, 12],
  },
  {
    name: 'entries of the index need no name',
    file: VERDICT,
    from: ' && counts.every((count) => count === 0)',
    to: '',
    found: [1, 1],
  },
  {
    name: 'the index need not cover the gaps',
    file: EXAMINE,
    from: '= evidence.coversGaps',
    to: '= true',
    found: [7, 12],
  },
  {
    name: 'a journal ends at its last intact block',
    file: 'store/salvage/damaged-store.ts',
    from: 'isIdentityCertain && certainEnd !== undefined',
    to: 'true',
    found: [8, 29],
  },
  {
    name: 'a log ends at its first bad frame',
    file: 'store/salvage/log-overlay.ts',
    from: 'if (!frame?.follows) return undefined;',
    to: 'if (!frame?.follows) break;',
    found: [5, 11],
  },
  { name: 'silence means empty', file: VERDICT, from: ' || store.isSilentOn(name)', to: '', found: [1, 27] },
  {
    name: 'an earlier state counts as the latest',
    file: 'store/salvage/latest-states.ts',
    from: 'isProposalLost || this.#evidence.mayBeLostAfter(name, commit)',
    to: 'isProposalLost',
    found: [4, 26],
  },
  {
    name: 'a lost proposal counts as no vote',
    file: 'store/salvage/latest-states.ts',
    from: 'isProposalLost || this',
    to: 'this',
    found: [1, 27],
  },
  {
    name: 'names in doubt do not spoil the proof',
    file: VERDICT,
    from: ' && doubt.names.length === 0',
    to: '',
    found: [1, 27],
  },
  {
    name: 'rules in doubt do not spoil the proof',
    file: VERDICT,
    from: ' && rules.length === 0',
    to: '',
    found: [1, 3],
  },
  {
    name: 'a gap in the log of retirement is filled in silence',
    file: EXAMINE,
    from: 'isGap(number) || ',
    to: '',
    found: [7, 10],
  },
  {
    name: 'an old copy counts for its member',
    file: VERDICT,
    from: 'fits(store) && !this.superseded.has(store)',
    to: 'fits(store)',
    found: [1, 24],
  },
  {
    name: 'a missing log had no commits',
    file: 'store/salvage/damaged-store.ts',
    from: ' && missingLog === undefined',
    to: '',
    found: [5, 35],
  },
  {
    name: 'one vote settles a register',
    file: VERDICT,
    from: 'isQuorum(ballot, members, size)',
    to: 'members.length > 0',
    found: [7, 6],
  },
];
