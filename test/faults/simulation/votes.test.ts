import { expect, test } from 'vitest';
import { emptyDisk } from './disk.ts';
import { Votes } from './votes.ts';

const ballot = { round: 1, member: 'n1', incarnation: 1 };
const proposal = { opId: 'op', value: new Uint8Array(1) };

test('a vote counts in the epoch that its answer names, even if its disk has entered the next one', () => {
  const votes = new Votes(3, ({ property }) => expect.fail(property));
  const answer = (member: string, epoch: number) => {
    const disk = { ...emptyDisk({ cluster: 'stele', member, members: ['n1', 'n2', 'n3'] }, member), epoch: 1 };
    votes.onEntered(disk);
    disk.registers.set('r', { promised: ballot, accepted: { ballot, proposal }, decided: false });
    votes.onAnswered(disk, epoch, [{ type: 'accepted', name: 'r', ballot }]);
    return votes.chosen('r')?.opId;
  };
  votes.onAsked('n1', [{ type: 'accept', name: 'r', ballot, proposal }]);
  expect([answer('n1', 0), answer('n2', 1), answer('n3', 1)]).toEqual([undefined, undefined, 'op']);
});
