import type { ParseBlock } from '../journal/block.ts';
import type { Database } from '../sqlite/database.ts';
import { blocksOfSchema2 } from './schema-2.ts';

/** Returns a parser for the blocks of a store. The caller has its lock, or does not trust the results. */
type Blocks = (database: Database, file: string) => Promise<ParseBlock>;

/** The parsers for the blocks of earlier schemas. Schemas without an entry have the blocks of this version. */
export const EARLIER_BLOCKS: ReadonlyMap<number, Blocks> = new Map([[2, blocksOfSchema2]]);
