import { expect, test } from 'vitest';
import {
  choosesMembers,
  epochOfTransfer,
  floorRegisterOf,
  isFloorRegister,
  isOfSystem,
  isRetirementEntry,
  registerOfEpoch,
  retirementEntryOf,
} from '../../src/protocol/register.ts';

const [CHOICE, FLOOR, PART, ENTRY] = ['_epoch.12', '_epoch.12.floor', '_epoch.12.session.3', '_retired.4'];
const OF_CLIENTS = ['a', 'orders.17.x', 'a.floor', '_epoch', '_other.1', 'a._retired.'];
const ALL = [CHOICE, FLOOR, PART, ENTRY, ...OF_CLIENTS];

test('the registers of the system keep the names that stores have saved', () => {
  expect([registerOfEpoch(12), floorRegisterOf(12), retirementEntryOf(4)]).toEqual([CHOICE, FLOOR, ENTRY]);
});

test('each register of the system is of one kind, and those of clients are of none', () => {
  expect(ALL.filter(isOfSystem)).toEqual([CHOICE, FLOOR, PART, ENTRY]);
  expect(ALL.filter(choosesMembers)).toEqual([CHOICE]);
  expect(ALL.filter(isFloorRegister)).toEqual([FLOOR]);
  expect(ALL.filter(isRetirementEntry)).toEqual([ENTRY]);
  expect(ALL.filter((name) => epochOfTransfer(name) !== undefined)).toEqual([PART]);
  expect(epochOfTransfer(PART)).toBe(12);
});
