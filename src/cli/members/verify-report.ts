import { runbookOf } from '../../common/contract/runbook.ts';
import type { ShownRegister } from '../admin/verify/comparison.ts';
import type { Count } from '../admin/verify/tally.ts';
import type { Listed, Verified } from '../admin/verify/verify.ts';
import { columnsOf } from '../status/table.ts';

/** The most registers that are printed for each kind of vote. */
const VOTES_SHOWN = 20;

/** Formats the result of a comparison for people. */
export function describeVerified(verified: Verified): string {
  const { cluster, epoch, compared, notCompared, learners, differences, lost, contradicted, undecided } = verified;
  const rows = compared.map(({ member, observes, registers, lacking }) => [
    observes ? `${member} (observes)` : member,
    String(registers),
    shownCount(lacking),
  ]);
  const paragraphs = [
    [`cluster ${cluster}, epoch ${epoch}`],
    rows.length === 0 ? [] : columnsOf([['member', 'registers', 'lacks'], ...rows], (column) => column > 0),
    [
      ...notCompared.map(({ member, reason }) => `${member} was not compared: ${reason}`),
      ...learners.map((member) => `the learner ${member} is left out until it votes`),
    ],
    section('registers with an undecided vote that not all members share', undecided, VOTES_SHOWN),
    section('registers with an undecided vote against the decision of another member', contradicted, VOTES_SHOWN),
    section('registers with different decisions', differences, differences.registers.length),
    section('registers whose decision a majority has lost', lost, lost.registers.length),
    [conclusionOf(verified)],
  ];
  return paragraphs.flatMap((lines) => (lines.length === 0 ? [] : lines.join('\n'))).join('\n\n');
}

function conclusionOf({ outcome, notCompared, differences }: Verified): string {
  switch (outcome) {
    case 'agree':
      return 'agree: no register has two decisions';
    case 'differ':
      if (differences.count === 0) {
        return `differ: decided registers can read as empty, and be won again. See ${runbookOf('members-differ')}`;
      }
      return `differ: clients can read different values. See ${runbookOf('members-differ')}`;
    case 'incomplete':
      return `incomplete: no difference was found without ${notCompared.map(({ member }) => member).join(', ')}. See \`stele status\`, and run the same command again`;
  }
}

function section(title: string, listed: Listed, shownMax: number): string[] {
  if (listed.count === 0) return [];
  const shown = listed.registers.slice(0, shownMax);
  const more = shown.length < listed.registers.length ? `; --json lists ${listed.registers.length}` : '';
  const rest = shown.length < listed.count ? [`  (${shown.length} are shown${more})`] : [];
  return [`${title}: ${shownCount(listed)}`, ...shown.flatMap(linesOf), ...rest];
}

function linesOf({ name, versions }: ShownRegister): string[] {
  const lines = versions.map(
    ({ members, isDecided, opId, bytes, sha256 }) =>
      `    ${isDecided ? 'decided' : 'undecided'} at ${members.join(', ')}: operation ${opId}, ${bytes} B, sha256 ${sha256}`,
  );
  return [`  ${name}`, ...lines];
}

function shownCount({ count, isEstimate }: Count): string {
  return isEstimate ? `about ${count}` : String(count);
}
