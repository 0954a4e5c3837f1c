import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { freshDirectory, newDatabase } from './world.ts';

// `npm run test:node-sqlite` runs the tests of this directory on the other driver.

async function table() {
  const database = await newDatabase(join(await freshDirectory(), 'a file with ?, # and %41'));
  onTestFinished(() => database.close().catch(() => undefined));
  await database.exec('CREATE TABLE cells (cell ANY UNIQUE) STRICT');
  return database;
}

test.each([
  ['an integer', 7, 'integer', 7],
  ['a text', 'gr\u00fc\u00df', 'text', 'gr\u00fc\u00df'],
  ['null', null, 'null', null],
  ['a view of a larger buffer', Uint8Array.of(1, 2, 3, 4).subarray(1, 3), 'blob', Buffer.of(2, 3)],
  ['an empty blob', Buffer.from('a').subarray(1), 'blob', Buffer.of()],
])('%s is stored as what it is, and comes back', async (_, value, type, cell) => {
  const database = await table();
  await database.write('INSERT INTO cells VALUES (?)', 1, [value]);
  expect(await database.read('SELECT typeof(cell) AS type, cell FROM cells')).toStrictEqual([{ type, cell }]);
});

test('an integer beyond the safe ones is rounded, so that the check of its row can name it', async () => {
  expect(await (await table()).all('SELECT 9223372036854775807 AS huge')).toEqual([{ huge: 2 ** 63 }]);
});

test('an error has the code of SQLite, and leaves its statement usable', async () => {
  const database = await table();
  const insert = (value: number) => database.write('INSERT INTO cells VALUES (?)', 1, [value]);
  await insert(1);
  await expect(insert(1)).rejects.toMatchObject({ code: 'SQLITE_CONSTRAINT', errno: 19 });
  await insert(2);
  await database.close();
  await expect(database.exec('SELECT 1')).rejects.toMatchObject({ code: 'SQLITE_MISUSE' });
});

test('a statement that takes long does not block the main thread', async () => {
  const database = await table();
  const order: string[] = [];
  const counting = database
    .all('WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT 2000000) SELECT count(*) FROM n')
    .then(() => order.push('statement'));
  setImmediate(() => order.push('main thread'));
  await counting;
  expect(order).toEqual(['main thread', 'statement']);
});

test('reads that keep coming do not hold up a statement that writes', async () => {
  const database = await table();
  const read = () => database.read('SELECT cell FROM cells');
  const readUntilWritten = async () => {
    for (let reads = 0; reads < 100; reads += 1) if ((await read()).length > 0) return 'written';
    return 'still waiting';
  };
  await read();
  const first = read();
  const readers = Array.from({ length: 8 }, readUntilWritten);
  await first;
  await database.exec('INSERT INTO cells VALUES (1)');
  expect(new Set(await Promise.all(readers))).toEqual(new Set(['written']));
});
