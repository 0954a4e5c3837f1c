import { expect, test } from 'vitest';
import type { FastAccept } from '../../../../src/protocol/messages.ts';
import { ballotOf, proposal } from '../../../support/paxos.ts';
import { DECIDE_DELAY_MS, settle, world } from './acceptor-world.ts';

const fastAcceptOf = (number: number, chosen: number[]): FastAccept => ({
  ballot: ballotOf(0),
  number,
  writes: [{ name: `r${number}`, proposal: proposal('v') }],
  chosen,
});

test('a member that nobody waits for saves every fast accept, and votes only on those that are not chosen yet', async () => {
  const { acceptor, learner, clock, saves, disk } = world();
  const voted: number[] = [];
  for (const fastAccept of [fastAcceptOf(1, []), fastAcceptOf(2, [1])]) {
    learner.onChosenNotice(fastAccept);
    acceptor.askFastAccept('n1', fastAccept, ({ number }) => voted.push(number), true);
  }
  await clock.pass(DECIDE_DELAY_MS);
  saves[0]?.finish();
  await settle();
  expect([...disk.keys()]).toEqual(['r1', 'r2']);
  expect(voted).toEqual([2]);
});
