import { setTimeout as sleep } from 'node:timers/promises';
import { type Change, UNTOUCHED } from '../../src/protocol/register.ts';
import { storeFileOf } from '../../src/store/files.ts';
import { type Block, blockOf } from '../../src/store/journal/block.ts';
import { Journal, readJournalEnd } from '../../src/store/journal/journal.ts';
import { openStore } from '../../src/store/open.ts';
import { Database, prepareToRead } from '../../src/store/sqlite/database.ts';
import type { SqliteStore } from '../../src/store/sqlite-store.ts';
import { below, entryOf, listOf } from './retiring.ts';

/** The name whose mark has moved. */
export const AGED = 'aged';
const STATEMENT_BLOCKS = 3_000;

/**
 * Gives a closed store the history of a mark that has moved many times. Each move has a commit with a register, which it
 * retires, and two with its entry. They are appended in bulk, and then erased and indexed by the store.
 */
export async function ageStore(dataDir: string, moves: number): Promise<void> {
  const entries = await settle(dataDir, (store) => store.save([entryOf(store.retired.entries + 1, below(AGED, 0))]));
  const file = storeFileOf(dataDir);
  const database = await Database.open(file);
  try {
    await prepareToRead(database);
    const journal = await Journal.open(database, file);
    let last = (await journal.block(await readJournalEnd(database, file, 0))) as Block;
    const blocks: Block[] = [];
    for (let number = entries + 1; number <= entries + moves; number += 1) {
      for (const change of changesOfMove(number)) {
        last = blockOf(last, [], [change]);
        blocks.push(last);
      }
      if (blocks.length >= STATEMENT_BLOCKS || number === entries + moves) await journal.append(blocks.splice(0));
    }
  } finally {
    await database.close();
  }
  // On a busy machine, the first close can come before the index of names is flushed.
  for (let times = 0; times < 2; times += 1) await settle(dataDir, async () => undefined);
}

function changesOfMove(number: number): Change[] {
  const { name, after: decided } = entryOf(number, below(AGED, number + 1));
  const voted = { ...decided, decided: false };
  return [
    { name: `${AGED}.${number}`, before: UNTOUCHED, after: decided },
    { name, before: UNTOUCHED, after: voted },
    { name, before: voted, after: decided },
  ];
}

/** Opens a store, uses it, and closes it once it has erased and indexed everything. Returns the number of its entries. */
async function settle(dataDir: string, use: (store: SqliteStore) => Promise<void>): Promise<number> {
  const store = await openStore({ dataDir });
  try {
    await use(store);
    while (store.isErasing) await sleep(10);
    await listOf(store);
    // A list ends before the flush that follows its last step.
    await store.save([entryOf(store.retired.entries + 1, below(AGED, 0))]);
    await listOf(store);
    while (store.isErasing) await sleep(10);
    return store.retired.entries;
  } finally {
    await store.close();
  }
}
