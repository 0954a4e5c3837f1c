import type { Salvaged } from '../../../src/admin/recovery/salvage.ts';
import { retirementEntryOf } from '../../../src/protocol/register.ts';
import { withStore } from '../../store/world.ts';

export const MEMBERS = ['n1', 'n2', 'n3'];

/** What the writers of a cluster know. */
export interface Truth {
  /** All values that anybody has tried to write, by register. */
  readonly written: ReadonlyMap<string, readonly string[]>;
  readonly chosen: ReadonlyMap<string, string>;
  /** The scope that each entry of the log has retired. */
  readonly retired: readonly string[];
}

/**
 * Compares a new store, and the report on it, with the truth.
 * @param hadMajority whether it is made of a majority. Otherwise only the damage to those stores is reported by name.
 * @returns the violations.
 */
export async function judge(made: Salvaged, truth: Truth, hadMajority: boolean): Promise<string[]> {
  const { isNone, doubt } = made.loss;
  const { values, openScopes, gaps, registers } = await contentsOf(made, truth);
  const isRetired = (name: string) => truth.retired.some((scope) => name.startsWith(`${scope}.`));
  const lost = [...truth.chosen].filter(([name, value]) => !isRetired(name) && values.get(name) !== value);
  const unlisted = lost.filter(([name]) => !doubt.names.includes(name)).map(([name]) => name);
  const invented = [...values].filter(([name, value]) => !truth.written.get(name)?.includes(value));
  const isAccountedFor =
    unlisted.every((name) => !values.has(name)) && (doubt.mayBeMore || unlisted.length <= doubt.unnamed);
  const unreported = openScopes.filter((entry) => !doubt.rules.some((number) => number <= entry));
  const checks = {
    [`it says that nothing is lost, but lacks ${[...lost.map(([name]) => name), ...openScopes]}`]:
      isNone && lost.length + openScopes.length > 0,
    'it has a value that nobody wrote': invented.length > 0 || registers !== values.size,
    [`it does not report ${unlisted}`]: hadMajority && !isAccountedFor,
    [`it does not report the rules ${unreported}`]: hadMajority && unreported.length > 0,
    [`it does not report the gaps ${gaps}`]: gaps.some((entry) => !doubt.rules.includes(entry)),
  };
  return Object.entries(checks).flatMap(([violation, isTrue]) => (isTrue ? violation : []));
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
