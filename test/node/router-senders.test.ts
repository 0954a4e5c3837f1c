import { describe, expect, test } from 'vitest';
import type { PeerMessage } from '../../src/common/ports.ts';
import type { Credentials } from '../../src/protocol/membership.ts';
import { processOf } from '../support/member/process.ts';
import { ballotOf, QUERY } from '../support/paxos.ts';
import { fastAcceptOf, world } from './roles/messenger-world.ts';

const FLOOR = ballotOf(2, 'n3', 3);

function messagesOf(sender: Credentials): PeerMessage[] {
  return [
    { type: 'requests', sender, requests: [QUERY] },
    { type: 'fast-accept', sender, fastAccept: { ...fastAcceptOf('a'), ballot: FLOOR }, awaited: [] },
    { type: 'raise', sender, ballot: FLOOR },
  ];
}

describe('requests, fast accepts and raises reach the acceptor', () => {
  const jobsFor = (sender: Credentials, options = {}) => {
    const { receive, jobs } = world(options);
    for (const message of messagesOf(sender)) receive(message);
    return jobs.length;
  };

  test('only from the process that was admitted', () => {
    expect([jobsFor(processOf('n3')), jobsFor(processOf('n3', { session: 'other' }))]).toEqual([3, 0]);
  });

  test.each([{ isAdmitted: false }, { enrolled: false }])('only of a member that may vote, not with %o', (options) => {
    expect(jobsFor(processOf('n3'), options)).toBe(0);
  });
});

test('a raise is answered once it is saved, and not at all by a sealed store', async () => {
  const { receive, store, jobs, answers } = world();
  const raise: PeerMessage = { type: 'raise', sender: processOf('n3'), ballot: FLOOR };
  receive(raise);
  expect(answers).toEqual([]);
  jobs[0]?.onSaved?.();
  expect(answers).toMatchObject([{ type: 'floor', sender: processOf('n2'), report: { commit: 0 } }]);
  await store.seal();
  receive(raise);
  expect(jobs).toHaveLength(1);
});
