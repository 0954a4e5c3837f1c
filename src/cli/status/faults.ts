import { runbookOf } from '../../common/contract/runbook.ts';
import type { ServiceStatus } from '../../common/contract/status.ts';
import { NO_EPOCH } from '../../protocol/epochs.ts';
import { distinct } from '../admin/cluster/answers.ts';

/**
 * Returns the members that have a quorum: they and the members that they exchange messages with are a majority. Both
 * sides of each pair are asked, because either may be the first to notice a fault.
 * @param voting the members that can vote.
 */
export function withQuorum(voting: readonly ServiceStatus[], majority: number): ServiceStatus[] {
  return voting.filter((one) => {
    const mutual = voting.filter((other) => !misses(one, other) && !misses(other, one));
    return distinct(mutual.map(({ member }) => member)).length >= majority;
  });
}

function misses({ peers }: ServiceStatus, other: ServiceStatus): boolean {
  return peers.some(({ member, up, oneWay }) => member === other.member && (!up || oneWay === true));
}

/** Returns the observers and learners on a prefix whose cluster has no member there, while another cluster has. */
export function straysAmong<Answer extends ServiceStatus>(all: readonly Answer[], prefix: string): Answer[] {
  const answers = all.filter((answer) => answer.prefix === prefix);
  const clusters = new Set(answers.flatMap(({ epoch, cluster }) => (epoch === NO_EPOCH ? [] : cluster)));
  return clusters.size === 0 ? [] : answers.filter(({ cluster }) => !clusters.has(cluster));
}

interface Faults {
  /** The answers of the cluster, with those of its observers and learners. */
  readonly answers: readonly ServiceStatus[];
  /** The members that serve without a quorum, while others have one. */
  readonly cutOff: readonly ServiceStatus[];
  /** See `straysAmong`. */
  readonly strays: readonly ServiceStatus[];
}

/** Describes the faults that leave the cluster its quorum, but need an operator. */
export function faultWarnings({ answers, cutOff, strays }: Faults): string[] {
  const missing = answers.filter(({ streamMissing }) => streamMissing).map(({ member }) => member);
  const lostStream = `The stream of decisions is gone, or out of reach of ${missing.join(', ')}. See ${runbookOf('stream-refuses')}`;
  return [
    ...cutOff.map(
      ({ member }) => `${member} is up, but cut off from the majority, so it cannot vote. See ${runbookOf('cut-off')}`,
    ),
    ...damageWarnings(answers),
    ...(missing.length === 0 ? [] : [lostStream]),
    ...strays.map(
      ({ member, cluster }) =>
        `${member} runs on this prefix without a vote, but belongs to the cluster ${cluster}. After a restore, back it up and give it a new store. See ${runbookOf('old-observer')}`,
    ),
  ];
}

/** A new store needs one member whose whole journal can be read. A member may not have found its own damage yet. */
function damageWarnings(answers: readonly ServiceStatus[]): string[] {
  const epoch = Math.max(0, ...answers.map((answer) => answer.epoch));
  const hasDonor = answers.some((answer) => answer.epoch === epoch && !answer.storeDamaged);
  const advice = hasDonor
    ? 'Replace it while the others have good copies, but keep its directory until that is done.'
    : 'No member that answered has an undamaged one, so replace nothing, and keep every directory.';
  return answers
    .filter(({ storeDamaged }) => storeDamaged)
    .map(({ member }) => `The store of ${member} is damaged. ${advice} See ${runbookOf('STELE_STORE_CORRUPT')}`);
}
