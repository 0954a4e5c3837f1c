import { setTimeout as sleep } from 'node:timers/promises';
import type { NatsConnection } from 'nats';
import type { Registers } from '../../client/index.ts';
import { RetiredError, UnavailableError } from '../../contract/errors.ts';
import { Retirements } from '../../contract/retirement.ts';
import type { ServiceStatus } from '../../contract/status.ts';
import { subjectsOf } from '../../contract/subjects.ts';
import type { Target } from '../../follow/copy.ts';
import { Follower } from '../../follow/follower.ts';
import { countsIn, type Source } from '../../follow/source.ts';
import { JOURNAL_END } from '../../formats/journal.ts';
import { majority } from '../../protocol/quorum.ts';
import { isOfSystem } from '../../protocol/register.ts';
import { isServingMember, votersAmong } from '../cluster/answers.ts';
import { withRules } from '../journal/entries.ts';
import { memberSource } from '../journal/pull.ts';
import type { ExportedRegister } from './parse-line.ts';

export interface Cluster {
  readonly connection: NatsConnection;
  readonly registers: Registers;
  /** Asks for the status of all members. */
  readonly statuses: () => Promise<readonly ServiceStatus[]>;
}

/** Receives an export. */
export interface ExportTarget {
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
    names.filter((name) => !found.has(name) && !isOfSystem(name) && isWanted(name) && !rules.covers(name));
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

/** The journals that count, and the number of them that is a majority. */
interface Journals {
  readonly sources: readonly Source[];
  readonly needed: number;
}

/**
 * Asks the members for their latest rules, until one covers a name that a read has found retired.
 * @throws UnavailableError if none does.
 */
async function findRule({ sources }: Journals, rules: Retirements, name: string): Promise<void> {
  for (const source of sources) {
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
  { sources, needed }: Journals,
  target: Target,
  onProgress: (share: number) => void,
): Promise<readonly string[]> {
  const undecided = new Set<string>();
  let pulled = 0;
  let failure: unknown;
  for (const source of sources) {
    const follower = new Follower(source, { target, withProposals: true });
    try {
      for await (const { next, sender } of follower.pages()) {
        onProgress((pulled + Math.min(1, next.commit / sender.commits)) / needed);
      }
      for (const name of follower.undecided) undecided.add(name);
      pulled += 1;
      if (pulled === needed) return [...undecided];
    } catch (error) {
      if (!(error instanceof UnavailableError)) throw error;
      failure = error;
    }
  }
  const what = `The journals of ${needed} members are needed, but only ${pulled} could be read, so registers may be missing. See \`stele status\`, and run the same command again.`;
  throw new UnavailableError(what, failure);
}

/** The number of times that the members are asked while they change, and the pause between two. */
const LOOKS = 10;
const LOOK_DELAY_MS = 300;

/**
 * Finds the journals that count: those of an epoch that has not ended.
 * @throws UnavailableError if the members keep changing.
 */
async function journalsOfVoters({ connection, statuses }: Cluster, rules: Retirements): Promise<Journals> {
  for (let look = 1; ; look += 1) {
    const answers = await statuses();
    const { serving, size } = votersAmong(answers);
    const needed = majority(size);
    const sources: Source[] = [];
    let isChanging = serving.length < answers.filter(isServingMember).length;
    for (const voter of serving) {
      const source = withRules(memberSource(connection, subjectsOf(voter.prefix), voter), rules);
      const counts = await countsIn(voter.epoch, source).catch(unlessUnavailable);
      if (counts) sources.push(source);
      isChanging ||= counts === false;
    }
    if (sources.length >= needed || !isChanging) return { sources, needed };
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
