import type { Salvaged } from '../../../../src/cli/admin/recovery/salvage.ts';
import { retirementEntryOf } from '../../../../src/protocol/register.ts';
import { withStore } from '../../../store/world.ts';

export const MEMBERS = ['n1', 'n2', 'n3'];

/** What the writers of a cluster know. */
export interface Truth {
  /** All values that anybody has tried to write, by register. */
  readonly written: ReadonlyMap<string, readonly string[]>;
  readonly chosen: ReadonlyMap<string, string>;
  /** The scope that each entry of the log has retired. */
  readonly retired: readonly string[];
}

export interface Checked {
  readonly made: Salvaged;
  /** The registers of the new store. */
  readonly values: ReadonlyMap<string, string>;
  /** Whether it has every chosen value and every rule. */
  readonly isWhole: boolean;
  /** `isOfLoss` marks a loss that the report does not admit. */
  readonly violations: readonly { readonly what: string; readonly isOfLoss: boolean }[];
}

/**
 * Compares a new store, and the report on it, with the truth.
 * @param hadMajority whether it is made of a majority. Otherwise only the damage to those stores is reported by name.
 */
export async function check(made: Salvaged, truth: Truth, hadMajority: boolean): Promise<Checked> {
  const { isNone, doubt } = made.loss;
  const { values, openScopes, gaps, registers } = await contentsOf(made, truth);
  const lost = [...truth.chosen].filter(([name, value]) => !isRetired(name, truth) && values.get(name) !== value);
  const unlisted = lost.filter(([name]) => !doubt.names.includes(name)).map(([name]) => name);
  const invented = [...values].filter(([name, value]) => !truth.written.get(name)?.includes(value));
  const isAccountedFor =
    unlisted.every((name) => !values.has(name)) && (doubt.mayBeMore || unlisted.length <= doubt.unnamed);
  // If no trace of any rule is left, the report has no entry to name, and warns of the end of a journal.
  const isAllLost = doubt.mayBeMore && doubt.rules.length === 0 && openScopes.length === truth.retired.length;
  const unreported = isAllLost ? [] : openScopes.filter((entry) => !doubt.rules.some((number) => number <= entry));
  const isWhole = lost.length + openScopes.length === 0;
  const losses = {
    [`it says that nothing is lost, but lacks ${[...lost.map(([name]) => name), ...openScopes]}`]: isNone && !isWhole,
    [`it does not report ${unlisted}`]: hadMajority && !isAccountedFor,
    [`it does not report the rules ${unreported}`]: hadMajority && unreported.length > 0,
  };
  const others = {
    'it has a value that nobody wrote': invented.length > 0 || registers !== values.size,
    [`it does not report the gaps ${gaps}`]: gaps.some((entry) => !doubt.rules.includes(entry)),
    'it doubts a rule, although there never was one': truth.retired.length === 0 && doubt.rules.length > 0,
  };
  const violations = [losses, others].flatMap((checks) =>
    failedAmong(checks).map((what) => ({ what, isOfLoss: checks === losses })),
  );
  return { made, values, isWhole, violations };
}

/**
 * Checks that a further source has made nothing worse.
 * @param members the number of members among the first sources, if the further one has nothing newer than they have.
 */
export function checkFurtherSource(
  before: Checked,
  after: Checked,
  truth: Truth,
  members: number | undefined,
): string[] {
  const names = [...before.values.keys()].filter((name) => !isRetired(name, truth));
  const gone = names.filter((name) => !after.values.has(name));
  const isRightIn = ({ values }: Checked, name: string) => values.get(name) === truth.chosen.get(name);
  const spoiled = names.filter(
    (name) => isRightIn(before, name) && !isRightIn(after, name) && !after.made.loss.doubt.names.includes(name),
  );
  const openEnds = before.made.damage.filter(({ isEndCertain }) => !isEndCertain).length;
  const lacksEvidence = members !== undefined && members - openEnds < 2;
  return failedAmong({
    [`it loses ${gone}`]: gone.length > 0,
    [`it loses the chosen value of ${spoiled}`]: spoiled.length > 0,
    'it says that nothing is lost, without evidence': lacksEvidence && after.made.loss.isNone,
    'it is sure of the end of a journal, without evidence':
      lacksEvidence && openEnds > 0 && !after.made.loss.doubt.mayBeMore,
  });
}

function isRetired(name: string, { retired }: Truth): boolean {
  return retired.some((scope) => name.startsWith(`${scope}.`));
}

function failedAmong(checks: Record<string, boolean>): string[] {
  return Object.keys(checks).filter((violation) => checks[violation]);
}

function contentsOf({ members }: Salvaged, { written, retired }: Truth) {
  return withStore(members[0]?.data ?? '', async (store) => {
    const values = new Map<string, string>();
    for (const [name, { accepted }] of await store.load([...written.keys()])) {
      if (accepted !== null) values.set(name, Buffer.from(accepted.proposal.value).toString());
    }
    const numbers = retired.map((_, at) => at + 1);
    const log = await store.load(numbers.map(retirementEntryOf));
    const gaps = numbers.filter((number) => log.get(retirementEntryOf(number))?.accepted?.proposal.opId === 'restored');
    const openScopes = numbers.filter((number) => !store.retired.covers(retired[number - 1] ?? ''));
    return { values, openScopes, gaps, registers: store.registers };
  });
}
