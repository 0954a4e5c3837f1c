import { expect, test } from 'vitest';
import { hasReadJournal } from '../../src/protocol/catch-up.ts';

test('only a journal that ends at the position of its reader was read', () => {
  expect([4, 5, 6].map((commits) => hasReadJournal(5, commits))).toEqual(['unknown', 'yes', 'no']);
});
