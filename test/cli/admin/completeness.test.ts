import { expect, test } from 'vitest';
import { holdAllDecisions } from '../../../src/cli/admin/export/completeness.ts';

const N1 = { member: 'n1', storeId: 's1', members: ['n1', 'n2', 'n3'], clash: null };

test.each([
  [{}, 3, 'yes', ''],
  [{}, 4, 'unknown', 'journals of 3 members are needed, but only 2'],
  [{ member: 'n1', storeId: 's1' }, 3, 'unknown', 'but only 1'],
  [{ member: 'n1' }, 3, 'no', 'two different stores'],
  [{ members: ['n2'] }, 3, 'no', 'different clusters'],
  [{ clash: 'Another cluster serves.' }, 3, 'no', 'n2 says'],
])('whether n1 and a second member with %j, of %i, make an export is: %s', (second, size, answer, why) => {
  const verdict = holdAllDecisions([N1, { ...N1, member: 'n2', storeId: 's2', ...second }], size);
  expect({ why: '', ...verdict }).toEqual({ answer, why: expect.stringContaining(why) });
});
