import type { Edit } from '../../support/edited-source.ts';

/** A mistake in the code that ships, and a history with a trial in which the judge has found it. */
interface Mistake extends Edit {
  readonly name: string;
  readonly found: readonly [history: number, trial: number];
}

const DOUBT = 'admin/recovery/doubt.ts';
const WITNESSES = 'admin/recovery/witnesses.ts';

/** At least one for each condition of the proof in docs/internals/PROTOCOL.md. */
export const MISTAKES: readonly Mistake[] = [
  { name: 'a minority counts as a majority', file: WITNESSES, from: ' && lossOf(left).isNone', to: '', found: [1, 1] },
  {
    name: 'entries of the index need no name',
    file: DOUBT,
    from: ' && evidence.unexplained === 0',
    to: '',
    found: [2, 20],
  },
  { name: 'the index need not cover the gaps', file: DOUBT, from: ' && evidence.coversGaps', to: '', found: [1, 18] },
  {
    name: 'a journal ends at its last intact block',
    file: 'store/salvage/damaged-store.ts',
    from: 'isOwnIndex && certainEnd === commits',
    to: 'true',
    found: [1, 24],
  },
  {
    name: 'a log ends at its first bad frame',
    file: 'store/salvage/log-overlay.ts',
    from: 'if (!frame?.follows) return undefined;',
    to: 'if (!frame?.follows) break;',
    found: [3, 4],
  },
  { name: 'silence means empty', file: WITNESSES, from: ' || states.isSilentOn(name)', to: '', found: [1, 1] },
  {
    name: 'an earlier state counts as the latest',
    file: 'store/salvage/latest-states.ts',
    from: 'isProposalLost || this.#evidence.mayBeLostAfter(name, commit)',
    to: 'isProposalLost',
    found: [1, 1],
  },
  {
    name: 'a lost proposal counts as no vote',
    file: 'store/salvage/latest-states.ts',
    from: 'isProposalLost || this',
    to: 'this',
    found: [1, 45],
  },
  {
    name: 'names in doubt do not spoil the proof',
    file: DOUBT,
    from: ' && names.length === 0',
    to: '',
    found: [1, 45],
  },
  { name: 'rules in doubt do not spoil the proof', file: DOUBT, from: ' && rules.length === 0', to: '', found: [1, 3] },
  {
    name: 'a gap in the log of retirement is filled in silence',
    file: DOUBT,
    from: 'isGap(number) || ',
    to: '',
    found: [8, 1],
  },
];
