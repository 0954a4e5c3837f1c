import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Store } from '../../src/common/ports.ts';
import { type Change, retirementEntryOf, UNTOUCHED } from '../../src/protocol/register.ts';
import type { Retirement } from '../../src/protocol/retirement.ts';
import { encodeEntry } from '../../src/protocol/retirement-log.ts';
import { remainsIn } from '../../src/store/sqlite/remains.ts';

const PAGE_BYTES = 4_096;

/** Returns the change that saves an entry of the log of retirement as decided. */
export function entryOf(number: number, ...rules: Retirement[]): Change {
  const ballot = { round: 1, member: 'n1', incarnation: 1 };
  const proposal = { opId: `entry-${number}`, value: encodeEntry(rules) };
  const after = { promised: ballot, accepted: { ballot, proposal }, decided: true };
  return { name: retirementEntryOf(number), before: UNTOUCHED, after };
}

export function whole(name: string): Retirement {
  return { kind: 'name', name };
}

export function below(name: string, before: number): Retirement {
  return { kind: 'number', name, stem: '', before };
}

/** Saves the next entry, and waits until its registers are erased. */
export async function retire(store: Store, ...rules: Retirement[]): Promise<void> {
  await store.save([entryOf(store.retired.entries + 1, ...rules)]);
  await erased(store);
}

/** Waits until a store has erased by all its rules. Rejects if the store fails. */
export async function erased(store: Store): Promise<void> {
  while (store.erasure.erasedEntries < store.retired.entries) {
    await sleep(2);
    await store.load([]);
  }
}

/** Lists the pages in the databases of a directory whose unused parts are not all zeros. */
export function pagesWithRemains(dataDir: string): string[] {
  const databases = readdirSync(dataDir).filter((name) => name.endsWith('.sqlite'));
  return databases.flatMap((name) => {
    const bytes = readFileSync(join(dataDir, name));
    const length = Math.floor(bytes.length / PAGE_BYTES);
    const pages = Array.from({ length }, (_, at) => bytes.subarray(at * PAGE_BYTES, (at + 1) * PAGE_BYTES));
    return pages.flatMap((page, at) => (remainsIn(page, length).length > 0 ? `page ${at + 1} of ${name}` : []));
  });
}

/** Lists all names of a store. */
export async function listOf(store: Store): Promise<string[]> {
  const found: string[] = [];
  for (let after: string | undefined = ''; after !== undefined;) {
    const { names, next, problem } = await store.namesAfter({ pattern: '>', after, count: 10_000 });
    if (problem !== undefined) throw new Error(problem);
    found.push(...names.map(({ name }) => name));
    after = next;
  }
  return found;
}
