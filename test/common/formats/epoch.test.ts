import { expect, test } from 'vitest';
import { decodeChoice, encodeChoice } from '../../../src/common/formats/epoch.ts';

test('the register of an epoch keeps its form: members of every release read it', () => {
  const value =
    '{"number":1,"seats":[{"member":"n1","storeId":"a"}],"seals":["a"],"estate":["_epoch.1.s.1"],"journals":[{"member":"n1","storeId":"a","commit":7}]}';
  const choice = decodeChoice(new TextEncoder().encode(value));
  expect(choice).toEqual({
    number: 1,
    replicas: [{ member: 'n1', storeId: 'a' }],
    seals: ['a'],
    transferredState: ['_epoch.1.s.1'],
    journals: [{ member: 'n1', storeId: 'a', commit: 7 }],
  });
  expect(new TextDecoder().decode(encodeChoice(choice))).toBe(value);
});
