import { type Ballot, type MemberId, NO_BALLOT } from '../../../../src/protocol/ballot.ts';
import type { Proposal } from '../../../../src/protocol/register.ts';
import { registerOfEpoch } from '../../../../src/protocol/register.ts';
import { NAME, proposalOf } from '../world.ts';
import type { Rules } from './rules.ts';
import { firstIncarnation, memberOf, type WorldSpec } from './world.ts';

/** Something that a member may propose, once. */
export type Plan = Opening | Round;

/** The home opens the register. */
interface Opening {
  readonly type: 'opening';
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

export function plansOf(world: WorldSpec, rules: Rules): readonly Plan[] {
  const ballots = new Map<string, ReturnType<Rules['newBallotSource']>>();
  const round = (epoch: number, by: string, name: string, own: Round['own']): Round => {
    const source = ballots.get(`${epoch} ${by}`) ?? rules.newBallotSource(...startOf(world, rules, epoch, by));
    ballots.set(`${epoch} ${by}`, source);
    return { type: 'round', epoch, name, by, ballot: source.next(name, NO_BALLOT), own };
  };
  const plans = world.epochs.flatMap(({ openings, writers }, epoch): Plan[] => [
    ...Array.from({ length: openings }, (_, at): Opening => {
      const own = proposalOf(`opening ${at + 1} of epoch ${epoch}`);
      return { type: 'opening', epoch, name: NAME, own, isFirst: at === 0 };
    }),
    ...writers.map((by, at) => round(epoch, by, NAME, proposalOf(`write ${at + 1} of epoch ${epoch}`))),
  ]);
  const wanted = world.epochs[1]?.wanted ?? [];
  const elections = world.coordinators.map((by, at) =>
    round(0, by, registerOfEpoch(1), wanted[at % wanted.length] ?? []),
  );
  return [...plans, ...elections];
}

/** The member of a store, and its incarnation once it has entered an epoch and every one before that names it. */
function startOf(world: WorldSpec, { raisesIncarnation }: Rules, epoch: number, storeId: string): [MemberId, number] {
  const entered = world.epochs.filter(
    ({ wanted }, number) => number > 0 && number <= epoch && wanted.flat().includes(storeId),
  );
  return [memberOf(storeId), firstIncarnation(world, storeId) + (raisesIncarnation ? entered.length : 0)];
}
