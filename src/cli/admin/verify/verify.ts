import type { NatsConnection } from 'nats';
import { UnavailableError } from '../../../common/contract/errors.ts';
import type { ServiceStatus } from '../../../common/contract/status.ts';
import { subjectsOf } from '../../../common/contract/subjects.ts';
import type { MemberId } from '../../../protocol/ballot.ts';
import { NO_EPOCH, type Replica } from '../../../protocol/epochs.ts';
import { majority } from '../../../protocol/quorum.ts';
import { absentIn, removalOf } from '../cluster/absent.ts';
import { clashAmong, distinct, isServingMember, votersAmong } from '../cluster/answers.ts';
import { askCluster, presentIn, type Where } from '../cluster/present.ts';
import { requireSupported } from '../cluster/releases.ts';
import { memberSource } from '../journal/pull.ts';
import { ComparedStore } from './compared-store.ts';
import { Comparison, type ShownRegister } from './comparison.ts';
import type { Count, Tally } from './tally.ts';
import { type Finding, outcomeOf } from './verdict.ts';

/** The registers of one finding. They are all listed, unless the count is an estimate. */
export interface Listed extends Count {
  readonly registers: readonly ShownRegister[];
}

/** The result of a comparison. `--json` prints this object. */
export interface Verified extends Readonly<Record<Finding, Listed>> {
  /** `incomplete` if no difference was found, but a member or an observer was not compared. */
  readonly outcome: 'agree' | 'differ' | 'incomplete';
  readonly cluster: string;
  readonly epoch: number;
  readonly compared: readonly {
    readonly member: MemberId;
    readonly observes: boolean;
    /** The registers with a state in its store when the comparison began. */
    readonly registers: number;
    /** The decisions of others that it does not hold. */
    readonly lacking: Count;
  }[];
  readonly notCompared: readonly { readonly member: MemberId; readonly reason: string }[];
  /** The learners that do not observe. They answer no tool and no client, and so are left out. */
  readonly learners: readonly MemberId[];
}

interface VerifyOptions extends Where {
  /** The time for one attempt to get a page. */
  readonly timeoutMs: number;
  readonly onProgress: (registers: number, share: number) => void;
}

/**
 * Compares the decisions of the members and observers of a cluster. It only reads their journals.
 * @throws UnavailableError if no member answers, or those of several clusters do.
 * @throws RefusedError if one runs an unsupported release.
 */
export async function verifyMembers(connection: NatsConnection, options: VerifyOptions): Promise<Verified> {
  const all = await askCluster(connection, options);
  requireSupported(all, 'Nothing was compared.');
  const ahead = aheadOfMajority(all);
  const answers = all.filter((answer) => !ahead.includes(answer));
  const clash = clashAmong(votersAmong(answers).serving);
  if (clash !== null) {
    throw new UnavailableError(
      `Several clusters serve on this prefix, so nothing was compared. Stop all but one. The evidence: ${clash}`,
    );
  }
  const { cluster, epoch, members, learners } = presentIn(answers);
  const subjects = subjectsOf(options.prefix);
  const storeOf = (replica: Replica, epoch: number) =>
    new ComparedStore(replica, epoch, memberSource(connection, subjects, { ...replica, epoch }, options.timeoutMs));
  const stores = [
    ...members.flatMap(({ member, storeId }) => (storeId === null ? [] : storeOf({ member, storeId }, epoch))),
    ...learners.flatMap((learner) => (learner.observes ? storeOf(learner, NO_EPOCH) : [])),
  ];
  const comparison = new Comparison(stores, members.length);
  const registers = Math.max(0, ...members.map((member) => member.registers ?? 0));
  await comparison.run((share) => options.onProgress(Math.round(share * registers), share));
  const notCompared = [
    ...ahead.map(({ member, epoch: later }) => ({
      member,
      reason: `its store is in epoch ${later}, in which no member serves: the members are changing, or it belongs to another cluster`,
    })),
    ...members.flatMap(({ member, storeId }) =>
      storeId === null && !ahead.some((one) => one.member === member)
        ? { member, reason: `it does not answer as a member of epoch ${epoch}` }
        : [],
    ),
    ...stores.flatMap(({ member, problem }) => (problem === undefined ? [] : { member, reason: problem })),
    ...unansweredIn(answers),
    ...stoppedObserversIn(all),
  ];
  const { differences, lost, contradicted, undecided } = comparison.found;
  return {
    outcome: outcomeOf({
      differences: differences.count.count,
      lost: lost.count.count,
      notCompared: notCompared.length,
    }),
    cluster,
    epoch,
    compared: stores.flatMap(({ member, observes, end, lacking, problem }) =>
      problem === undefined ? { member, observes, registers: end.registers, lacking: lacking.count } : [],
    ),
    notCompared,
    learners: learners.flatMap(({ member, observes }) => (observes ? [] : member)),
    differences: listed(differences),
    lost: listed(lost),
    contradicted: listed(contradicted),
    undecided: listed(undecided),
  };
}

/**
 * Finds the stores that claim a later epoch than a serving majority, and do not serve. One of another cluster would make
 * intact registers look lost. If their epoch is real, `confirmEpoch` keeps the earlier one from showing a loss.
 */
function aheadOfMajority(answers: readonly ServiceStatus[]): readonly ServiceStatus[] {
  const { serving, size } = votersAmong(answers.filter(isServingMember));
  if (serving.length < majority(size)) return [];
  return answers.filter(({ epoch }) => serving.every((one) => one.epoch < epoch));
}

/** Lists the stores without a vote that the members hear, and that did not answer. Clients may read from them. */
function unansweredIn(answers: readonly ServiceStatus[]): Verified['notCompared'] {
  const heard = answers.flatMap(({ learners = [] }) => learners);
  const silent = heard.filter(({ storeId }) => answers.every((answer) => answer.storeId !== storeId));
  const reason = 'the members hear it as an observer or a learner, but it does not answer';
  return distinct(silent.map(({ member }) => member)).map((member) => ({ member, reason }));
}

/** Lists the observers that are down. One may hold the only copy of a decision that the members have lost. */
function stoppedObserversIn(answers: readonly ServiceStatus[]): Verified['notCompared'] {
  const reasonOf = (removal: string) => `this observer is down. Start it; if it is gone for good, run \`${removal}\``;
  return absentIn(answers).flatMap((store) =>
    store.observes ? { member: store.member, reason: reasonOf(removalOf(store, answers)) } : [],
  );
}

function listed({ count, items }: Tally<ShownRegister>): Listed {
  return { ...count, registers: items };
}
