import type { NatsConnection } from 'nats';
import { subjectsOf } from '../../contract/subjects.ts';
import type { MemberId } from '../../protocol/ballot.ts';
import { NO_EPOCH, type Replica } from '../../protocol/epochs.ts';
import { lookAt, type Where } from '../cluster/present.ts';
import { memberSource } from '../journal/pull.ts';
import { ComparedStore } from './compared-store.ts';
import { Comparison, type ShownRegister } from './comparison.ts';
import type { Count, Tally } from './tally.ts';
import type { Finding } from './verdict.ts';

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
 * @throws UnavailableError if no member answers.
 */
export async function verifyMembers(connection: NatsConnection, options: VerifyOptions): Promise<Verified> {
  const { cluster, epoch, members, learners } = await lookAt(connection, options);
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
    ...members.flatMap(({ member, storeId }) =>
      storeId === null ? { member, reason: `it does not answer as a member of epoch ${epoch}` } : [],
    ),
    ...stores.flatMap(({ member, problem }) => (problem === undefined ? [] : { member, reason: problem })),
  ];
  const { differences, contradicted, undecided } = comparison.found;
  const withoutDifference = notCompared.length === 0 ? 'agree' : 'incomplete';
  return {
    outcome: differences.count.count > 0 ? 'differ' : withoutDifference,
    cluster,
    epoch,
    compared: stores.flatMap(({ member, observes, end, lacking, problem }) =>
      problem === undefined ? { member, observes, registers: end.registers, lacking: lacking.count } : [],
    ),
    notCompared,
    learners: learners.flatMap(({ member, observes }) => (observes ? [] : member)),
    differences: listed(differences),
    contradicted: listed(contradicted),
    undecided: listed(undecided),
  };
}

function listed({ count, items }: Tally<ShownRegister>): Listed {
  return { ...count, registers: items };
}
