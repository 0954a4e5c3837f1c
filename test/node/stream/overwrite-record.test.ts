import { expect, test, vi } from 'vitest';
import { OverwriteRecord, overwritesInMemory } from '../../../src/node/stream/overwrite-record.ts';

const ANSWERS = {
  confirmed: async () => true,
  'not found': async () => false,
  failed: () => Promise.reject(new Error('no space')),
};

test.each<[(keyof typeof ANSWERS)[], boolean]>([
  [['confirmed'], false],
  [['not found'], false],
  [['failed'], true],
  [['failed', 'not found'], true],
  [['failed', 'confirmed'], false],
])('after the answers %j, each to a new process, an overwrite is unconfirmed: %s', async (answers, expected) => {
  const file = overwritesInMemory();
  for (const answer of answers) await new OverwriteRecord(file).overwriteAll('a', [7], ANSWERS[answer]).catch(String);
  await new OverwriteRecord(file).overwriteAll('a', [8], ANSWERS.confirmed);
  expect(await new OverwriteRecord(file).hasUnconfirmed('a')).toBe(expected);
  expect(await new OverwriteRecord(file).hasUnconfirmed('a new stream')).toBe(false);
});

test('a request in flight is unconfirmed after a crash, and is awaited otherwise', async () => {
  const file = overwritesInMemory();
  const record = new OverwriteRecord(file);
  let afterCrash: boolean | undefined;
  void record.overwriteAll('a', [7], async () => {
    afterCrash = await new OverwriteRecord(file).hasUnconfirmed('a');
    return true;
  });
  expect(await record.hasUnconfirmed('a')).toBe(false);
  expect(afterCrash).toBe(true);
});

test('nothing is overwritten unless the record is saved', async () => {
  const record = new OverwriteRecord({ ...overwritesInMemory(), write: ANSWERS.failed });
  const overwrite = vi.fn(ANSWERS.confirmed);
  await expect(record.overwriteAll('a', [7], overwrite)).rejects.toThrow('no space');
  expect(overwrite).not.toHaveBeenCalled();
});

test('a record that has overflowed is small, and stays unconfirmed', async () => {
  const file = overwritesInMemory();
  const record = new OverwriteRecord(file);
  const sequences = Array.from({ length: 1_025 }, (_, at) => at + 1);
  await expect(record.overwriteAll('a', sequences, ANSWERS.failed)).rejects.toThrow('no space');
  await record.overwriteAll('a', sequences, ANSWERS.confirmed);
  expect((await file.read())?.sequences).toHaveLength(1);
  expect(await record.hasUnconfirmed('a')).toBe(true);
});
