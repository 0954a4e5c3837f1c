import type { Store } from '../../common/ports.ts';
import type { Journal } from '../journal/journal.ts';
import type { Keydir } from './keydir.ts';

/** The number of blocks that are examined together. */
const STEP_BLOCKS = 16;

/**
 * Finds the registers with an accepted proposal that is not known to be chosen. Their entries in the keydir lack the
 * flag "decided", so no other block has to be read.
 * @param commits those of the entries without that flag. They must be on disk.
 */
export async function undecidedIn(
  commits: readonly number[],
  { keydir, journal }: { readonly keydir: Keydir; readonly journal: Journal },
  store: Pick<Store, 'load' | 'markDecided' | 'retired'>,
): Promise<readonly string[]> {
  const undecided = new Set<string>();
  for (let from = 0; from < commits.length; from += STEP_BLOCKS) {
    const blocks = await journal.read(commits.slice(from, from + STEP_BLOCKS));
    const names = [...blocks.values()].flatMap((block) => block.names);
    const states = [...(await store.load(names.filter((name) => name !== '' && !keydir.hasDecidedFlag(name))))];
    for (const [name, { accepted, decided }] of states) if (accepted !== null && !decided) undecided.add(name);
    // A saved index may lack the flag of a register that the journal has as decided.
    store.markDecided(states.flatMap(([name, { decided }]) => (decided ? [name] : [])));
  }
  return [...undecided].filter((name) => !store.retired.covers(name));
}
