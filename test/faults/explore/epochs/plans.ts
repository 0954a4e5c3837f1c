import { type Ballot, type MemberId, NO_BALLOT } from '../../../../src/protocol/ballot.ts';
import type { Proposal } from '../../../../src/protocol/register.ts';
import { registerOfEpoch } from '../../../../src/protocol/register.ts';
import { NAME, proposalOf } from '../config.ts';
import { firstIncarnation, type ModelConfig, memberOf } from './config.ts';
import type { Rules } from './rules.ts';

/** Something that a member may propose, once. */
export type Plan = FastAccept | Round;

/** The home fast-proposes the register. */
interface FastAccept {
  readonly type: 'fast-accept';
  readonly epoch: number;
  readonly name: string;
  readonly own: Proposal;
  /** Whether it is the first one of its epoch. */
  readonly isFirst: boolean;
}

/** A member proposes in a round of both phases. */
interface Round {
  readonly type: 'round';
  readonly epoch: number;
  readonly name: string;
  /** Its store. */
  readonly by: string;
  readonly ballot: Ballot;
  /** What it proposes where it is free to; the members that it wants, if it is a coordinator. */
  readonly own: Proposal | readonly string[];
}

export function plansOf(config: ModelConfig, rules: Rules): readonly Plan[] {
  const ballots = new Map<string, ReturnType<Rules['newBallotSource']>>();
  const round = (epoch: number, by: string, name: string, own: Round['own']): Round => {
    const source = ballots.get(`${epoch} ${by}`) ?? rules.newBallotSource(...startOf(config, rules, epoch, by));
    ballots.set(`${epoch} ${by}`, source);
    return { type: 'round', epoch, name, by, ballot: source.next(name, NO_BALLOT), own };
  };
  const plans = config.epochs.flatMap(({ fastAccepts, writers }, epoch): Plan[] => [
    ...Array.from({ length: fastAccepts }, (_, at): FastAccept => {
      const own = proposalOf(`opening ${at + 1} of epoch ${epoch}`);
      return { type: 'fast-accept', epoch, name: NAME, own, isFirst: at === 0 };
    }),
    ...writers.map((by, at) => round(epoch, by, NAME, proposalOf(`write ${at + 1} of epoch ${epoch}`))),
  ]);
  const wanted = config.epochs[1]?.wanted ?? [];
  const elections = config.coordinators.map((by, at) =>
    round(0, by, registerOfEpoch(1), wanted[at % wanted.length] ?? []),
  );
  return [...plans, ...elections];
}

/** The member of a store, and its incarnation once it has entered an epoch and every one before that names it. */
function startOf(
  config: ModelConfig,
  { raisesIncarnation }: Rules,
  epoch: number,
  storeId: string,
): [MemberId, number] {
  const entered = config.epochs.filter(
    ({ wanted }, number) => number > 0 && number <= epoch && wanted.flat().includes(storeId),
  );
  return [memberOf(storeId), firstIncarnation(config, storeId) + (raisesIncarnation ? entered.length : 0)];
}
