import type { NatsConnection } from 'nats';
import type { Registers } from '../../../client/index.ts';
import { RetiredError, UnavailableError } from '../../../common/contract/errors.ts';
import { Retirements } from '../../../common/contract/retirement.ts';
import type { ServiceStatus } from '../../../common/contract/status.ts';
import { subjectsOf } from '../../../common/contract/subjects.ts';
import { JOURNAL_END } from '../../../common/formats/journal.ts';
import { sleep } from '../../../common/timing/timers.ts';
import type { Target } from '../../../node/follow/copy.ts';
import { JournalFollower } from '../../../node/follow/follower.ts';
import { countsIn, type Source } from '../../../node/follow/source.ts';
import { majority } from '../../../protocol/quorum.ts';
import { isOfSystem } from '../../../protocol/register.ts';
import { isServingMember, type Seat, votersAmong } from '../cluster/answers.ts';
import { withRules } from '../journal/entries.ts';
import { memberSource } from '../journal/pull.ts';
import { holdAllDecisions } from './completeness.ts';
import type { ExportedRegister } from './parse-line.ts';

export interface Cluster {
  readonly connection: NatsConnection;
  readonly registers: Registers;
  /** Asks for the status of all members. */
  readonly statuses: () => Promise<readonly ServiceStatus[]>;
}

/** Receives an export. */
export interface ExportTarget {
  /** Is asked about each register that is not retired, at least once. */
  isWanted(name: string): boolean;
  write(registers: readonly ExportedRegister[]): Promise<void>;
  /** Receives all rules of retirement: before the first register, and again after the last one. */
  writeRules(rules: Retirements): Promise<void>;
  /** Receives the part of the journals that was pulled, from 0 to 1. */
  onProgress(share: number): void;
}

/**
 * Copies all decided registers in the journals of a majority: at least one member of any majority has accepted each
 * decision. Registers that none of them knows to be decided are read, as by a client. A retired register is left out
 * only together with its rule.
 * @throws UnavailableError if fewer than a majority send their journals, or a register cannot be read.
 */
export async function copyDecided(
  cluster: Cluster,
  { isWanted, write, writeRules, onProgress }: ExportTarget,
): Promise<void> {
  const found = new Set<string>();
  const rules = new Retirements();
  const lacking = (names: readonly string[]) =>
    names.filter((name) => !found.has(name) && !isOfSystem(name) && !rules.covers(name) && isWanted(name));
  const take: Target['take'] = (decides) => {
    for (const { name } of decides) found.add(name);
    return write(
      decides.map(({ name, decision: { proposal } }) => ({ name, bytes: proposal.value, opId: proposal.opId })),
    );
  };
  const journals = await journalsOfVoters(cluster, rules);
  await writeRules(rules);
  const open = await followMajority(journals, { lacking, take }, onProgress);
  for await (const read of cluster.registers.readMany(lacking(open))) {
    if (read.outcome === 'decided') await write([{ name: read.name, bytes: read.bytes, opId: read.winner }]);
    if (read.outcome !== 'failed') continue;
    if (!RetiredError.is(read.error)) throw read.error;
    await findRule(journals, rules, read.name);
  }
  await writeRules(rules);
}

type Journal = Seat & { readonly source: Source };

/** The journals that count, and the number of members in their epoch. */
interface Journals {
  readonly counted: readonly Journal[];
  readonly size: number;
}

/**
 * Asks the members for their latest rules, until one covers a name that a read has found retired.
 * @throws UnavailableError if none does.
 */
async function findRule({ counted }: Journals, rules: Retirements, name: string): Promise<void> {
  for (const { source } of counted) {
    if (rules.covers(name)) return;
    await source({ type: 'pull', after: JOURNAL_END, withProposals: false }).catch(unlessUnavailable);
  }
  if (rules.covers(name)) return;
  throw new UnavailableError(
    `Register ${name} was retired during the export, and no member has sent the rule yet. Run the same command again.`,
  );
}

/**
 * Follows the journals of a majority, one after the other. If a member fails, another one is used.
 * @returns the registers that were open in one of them.
 */
async function followMajority(
  { counted, size }: Journals,
  target: Target,
  onProgress: (share: number) => void,
): Promise<readonly string[]> {
  const undecided = new Set<string>();
  const pulled: Journal[] = [];
  let failure: unknown;
  for (const journal of counted) {
    if (holdAllDecisions(pulled, size).answer === 'yes') break;
    const follower = new JournalFollower(journal.source, { target, withProposals: true });
    try {
      for await (const { next, sender } of follower.pages()) {
        onProgress((pulled.length + Math.min(1, next.commit / sender.commits)) / majority(size));
      }
      for (const name of follower.undecided) undecided.add(name);
      pulled.push(journal);
    } catch (error) {
      if (!(error instanceof UnavailableError)) throw error;
      failure = error;
    }
  }
  const verdict = holdAllDecisions(pulled, size);
  if (verdict.answer !== 'yes') throw new UnavailableError(verdict.why, failure);
  return [...undecided];
}

/** The number of times that the members are asked while they change, and the pause between two. */
const LOOKS = 10;
const LOOK_DELAY_MS = 300;

/**
 * Finds the journals that count: those of an epoch that has not ended.
 * @throws UnavailableError if the members keep changing, or are of several clusters.
 */
async function journalsOfVoters({ connection, statuses }: Cluster, rules: Retirements): Promise<Journals> {
  for (let look = 1; ; look += 1) {
    const answers = await statuses();
    const { serving, size } = votersAmong(answers);
    const verdict = holdAllDecisions(serving, size);
    if (verdict.answer === 'no') throw new UnavailableError(verdict.why);
    const counted: Journal[] = [];
    let isChanging = serving.length < answers.filter(isServingMember).length;
    for (const voter of serving) {
      const source = withRules(memberSource(connection, subjectsOf(voter.prefix), voter), rules);
      const counts = await countsIn(voter.epoch, source).catch(unlessUnavailable);
      if (counts) counted.push({ ...voter, source });
      isChanging ||= counts === false;
    }
    if (holdAllDecisions(counted, size).answer === 'yes' || !isChanging) return { counted, size };
    if (look === LOOKS) {
      throw new UnavailableError(
        'The members are changing, and too few of the new ones answer, so registers may be missing. See `stele status`, and run the same command again.',
      );
    }
    await sleep(LOOK_DELAY_MS);
  }
}

function unlessUnavailable(error: unknown): undefined {
  if (!(error instanceof UnavailableError)) throw error;
}
