import { BadInputError } from '../../../common/contract/errors.ts';
import type { Pulled } from '../../../common/formats/journal.ts';
import { isRetirementEntry, sameProposal } from '../../../protocol/register.ts';
import { Retirements } from '../../../protocol/retirement.ts';
import { applyAmong } from '../../../protocol/retirement-log.ts';
import type { SavedRegister } from '../../../store/restored-registers.ts';
import type { Verdict } from '../verdict.ts';
import { areOfOneCluster, knowsAll, type Origin } from './kinship.ts';
import { savedIn } from './saved-registers.ts';

/** A backup, or a store that is read like one. */
export interface Copy {
  readonly path: string;
  /** Reads it from its start. */
  readonly pages: () => AsyncIterable<Pulled>;
}

/**
 * Refuses copies of several clusters, such as two groups. Their ballots cannot be compared, so a merge could choose a
 * value that was never decided.
 * @returns a doubt if there is no evidence either way.
 * @throws BadInputError
 */
export async function requireOneCluster(copies: readonly Copy[]): Promise<string[]> {
  const verdict = await verdictOnCopies(copies);
  if (verdict.answer === 'no') {
    throw new BadInputError(
      `${verdict.why} Nothing was created. Recover each cluster by itself. To merge them afterwards, use \`stele export\` and \`stele import\`.`,
    );
  }
  if (verdict.answer === 'yes') return [];
  return [`${verdict.why} If they are not, the new cluster may hold values that were never decided.`];
}

/** Collects the evidence for `areOfOneCluster`. It reads whole copies only if their first pages leave the answer open. */
export async function verdictOnCopies(copies: readonly Copy[]): Promise<Verdict> {
  const origins = await originsOf(copies);
  const verdict = areOfOneCluster(origins);
  if (verdict.answer !== 'unknown' || origins.filter(knowsAll).length < 2) return verdict;
  const firsts = (await Promise.all(copies.map(firstDecisionOf))).flat();
  const compare = async (origin: Origin & Copy) => ({ ...origin, lacksFirstOf: await lackedBy(origin, firsts) });
  return areOfOneCluster(await Promise.all(origins.map(compare)));
}

/** Reads what the first page of each copy says about its cluster. */
export async function originsOf(copies: readonly Copy[]): Promise<(Origin & Copy)[]> {
  return (await Promise.all(copies.map(originOf))).flat();
}

async function originOf(copy: Copy): Promise<(Origin & Copy)[]> {
  for await (const { sender, replicas = [], end, stream } of copy.pages())
    return [{ ...sender, ...copy, replicas, timeMs: end?.timeMs, stream, lacksFirstOf: [] }];
  return [];
}

type FirstDecision = SavedRegister & Pick<Copy, 'path'>;

async function firstDecisionOf({ path, pages }: Copy): Promise<FirstDecision[]> {
  for await (const page of pages()) {
    const first = savedIn(page).find(({ decided }) => decided);
    if (first !== undefined) return [{ ...first, path }];
  }
  return [];
}

/** Returns the paths of the decisions that a copy neither holds nor has retired. */
async function lackedBy({ pages }: Copy, firsts: readonly FirstDecision[]): Promise<string[]> {
  const held = new Map<string, SavedRegister>();
  const isWanted = ({ name }: SavedRegister) => isRetirementEntry(name) || firsts.some((first) => first.name === name);
  for await (const page of pages()) for (const one of savedIn(page).filter(isWanted)) held.set(one.name, one);
  const rules = new Retirements();
  applyAmong(rules, held);
  const isLacked = ({ name, accepted }: FirstDecision) => {
    const own = held.get(name);
    return !rules.covers(name) && (own === undefined || !sameProposal(own.accepted.proposal, accepted.proposal));
  };
  return firsts.filter(isLacked).map(({ path }) => path);
}
