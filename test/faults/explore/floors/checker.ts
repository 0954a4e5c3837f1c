import { MEMBERS, PASSED, type Rules, type State, type Vote } from './config.ts';

/** Names the ballot of a vote in its epoch. The checker shares no rule with the code under search. */
function keyOf({ epoch, ballot: { round, member, incarnation } }: Vote): string {
  return `${epoch}: ${round}/${member}/${incarnation}`;
}

/** Returns the values that are chosen: by a majority at one ballot, in round 0 with the home, or as a state transfer. */
export function chosenIn({ stores, others: { choice } }: State): readonly string[] {
  const chosen = new Set(choice?.transferredState ? [choice.transferredState.proposal.opId] : []);
  const isSame = (a: Vote, b: Vote) => a.proposal.opId === b.proposal.opId && keyOf(a) === keyOf(b);
  for (const vote of stores.flatMap(({ votes }) => votes)) {
    const voters: string[] = MEMBERS.filter((_, at) => stores[at]?.votes.some((one) => isSame(one, vote)));
    if (voters.length >= 2 && (vote.ballot.round > 0 || voters.includes(vote.ballot.member)))
      chosen.add(vote.proposal.opId);
  }
  return [...chosen];
}

/** Returns the promise that a state breaks, in words; undefined if it keeps all. */
export function violationIn(state: State, rules: Rules): string | undefined {
  const chosen = chosenIn(state);
  if (chosen.length > 1) return `Agreement is broken: ${chosen.join(' and ')} are chosen.`;
  const keys = state.fastProposers.flatMap(({ fastAccepts }) => fastAccepts.map(keyOf));
  if (new Set(keys).size < keys.length) return 'One ballot carries two proposals.';
  const { read, told } = state.others;
  if (told === 'refused' && chosen.includes(PASSED)) return 'A write that was refused is chosen.';
  const flagged = state.stores.flatMap(({ state }) => (state.decided ? [state.accepted?.proposal.opId ?? ''] : []));
  const known = told === null || told === 'refused' ? flagged : [...flagged, told.value];
  if (known.some((value) => !chosen.includes(value))) return 'A member learns a value that is not chosen.';
  if (read === null) return undefined;
  const finding = rules.findingOf(read.inquiry, MEMBERS.length);
  if (finding.type === 'empty' && read.isLate)
    return 'A read says "empty" after a value was chosen, or the name was retired.';
  const isInvented = finding.type === 'decided' && !chosen.includes(finding.decision.proposal.opId);
  return isInvented ? 'A read returns a value that is not chosen.' : undefined;
}
