import type { Database, Parameter } from '../sqlite/database.ts';
import type { Block } from './block.ts';

/*
 * A prepared statement lasts as long as its connection, and keeps the values that it was last given. So there is one for
 * each power of two, and not for each number of rows. The spare rows are null, and are left out.
 */

const ROWS_MAX = 512;
const STATEMENTS = Array.from({ length: 1 + Math.log2(ROWS_MAX) }, (_, power) => statementOf(2 ** power));

/** Writes the rows of consecutive blocks with one sync, all or none. One statement is atomic without a transaction. */
export function appendRows(database: Database, blocks: readonly Block[]): Promise<void> {
  if (blocks.length <= ROWS_MAX) return insert(database, blocks);
  return database.transaction(async () => {
    for (let from = 0; from < blocks.length; from += ROWS_MAX)
      await insert(database, blocks.slice(from, from + ROWS_MAX));
  });
}

function insert(database: Database, blocks: readonly Block[]): Promise<void> {
  const power = Math.ceil(Math.log2(blocks.length));
  const parameters: Parameter[] = [(blocks[0] as Block).commit];
  for (let row = 0; row < 2 ** power; row += 1) parameters.push(blocks[row]?.bytes ?? null);
  return database.write(STATEMENTS[power] as string, blocks.length, parameters);
}

/** Returns a statement whose parameters are the first commit, and the block of each row. */
function statementOf(rows: number): string {
  const into = 'INSERT INTO journal (id, block)';
  if (rows === 1) return `${into} VALUES (?, ?)`;
  const values = Array.from({ length: rows }, (_, row) => `(${row}, ?)`);
  return `${into} SELECT ? + column1, column2 FROM (VALUES ${values.join()}) WHERE column2 NOT NULL`;
}
