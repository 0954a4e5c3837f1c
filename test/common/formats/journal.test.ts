import { crc32 as zlibCrc32 } from 'node:zlib';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { crc32 } from '../../../page/simulated/zlib.ts';
import { BadInputError } from '../../../src/common/contract/errors.ts';
import {
  decodePull,
  decodePulled,
  encodePulled,
  type Pulled,
  pulledBytes,
} from '../../../src/common/formats/journal.ts';
import { accepted } from '../../support/paxos.ts';

const PAGE: Pulled = {
  type: 'pulled',
  sender: { cluster: 'c', member: 'n1', storeId: 's', epoch: 0, incarnation: 1, session: 'x', commits: 9 },
  next: { commit: 4, skip: 2 },
  registers: [
    { name: 'orders.1', accepted: accepted('0/n1/1', 'op-1'), decided: true },
    { name: 'orders.2', accepted: accepted('3/n2/7', 'op-2'), decided: false },
  ],
};

test('the checksum of a page in the viewer is that of zlib', async () => {
  await fc.assert(
    fc.property(fc.uint8Array(), (bytes) => {
      expect(crc32(bytes)).toBe(zlibCrc32(bytes));
    }),
  );
});

test('a page has these bytes, which members and tools of other releases read', () => {
  const [first] = PAGE.registers;
  const page = { ...PAGE, next: { commit: 9, skip: 0 }, registers: first === undefined ? [] : [first] };
  const head =
    '{"sender":{"cluster":"c","member":"n1","storeId":"s","epoch":0,"incarnation":1,"session":"x","commits":9},' +
    '"next":{"commit":9,"skip":0}}';
  const register = `0108060400000004${Buffer.from('orders.10/n1/1op-1op-1').toString('hex')}`;
  expect(Buffer.from(encodePulled(page)).toString('hex')).toContain(
    `0087${Buffer.from(head).toString('hex')}0001${register}`,
  );
});

test('a page with any byte changed is refused', () => {
  const payload = encodePulled(PAGE);
  expect(decodePulled(payload)).toEqual(PAGE);
  for (const at of payload.keys()) {
    const damaged = payload.slice();
    damaged[at] = (damaged[at] ?? 0) ^ 0x10;
    expect(() => decodePulled(damaged)).toThrow(BadInputError);
  }
});

test('a page is as large as its registers say', () => {
  const empty = encodePulled({ ...PAGE, registers: [] });
  const bytes = PAGE.registers.reduce((sum, register) => sum + pulledBytes(register), empty.length);
  expect(encodePulled(PAGE)).toHaveLength(bytes);
});

test('a pull is a position as JSON, and nothing else', () => {
  const pull = (text: string) => decodePull(new TextEncoder().encode(text));
  const plain = { type: 'pull', after: { commit: 17, skip: 0 }, withProposals: true };
  expect(pull('{"commit":17,"retirements":true}')).toEqual(plain);
  expect(pull('{"commit":17}')).toEqual({ ...plain, isTooOld: true });
  expect(pull('{"commit":17,"retirements":true,"followed":"a-store"}')).toEqual({ ...plain, isTooOld: true });
  for (const text of ['', '{}', '{"commit":-1}', '{"commit":1.5}', '{"commit":"1"}', '17'])
    expect(() => pull(text)).toThrow(BadInputError);
});
