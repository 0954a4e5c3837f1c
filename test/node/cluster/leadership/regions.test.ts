import { describe, expect, test } from 'vitest';
import type { PeerMessage } from '../../../../src/common/ports.ts';
import { DEFAULT_SETTINGS } from '../../../../src/common/settings.ts';
import { Regions } from '../../../../src/node/cluster/leadership/regions.ts';
import { contextOf } from '../../../support/member/context.ts';
import { processOf } from '../../../support/member/process.ts';

const { heartbeatMs, peerSilentMs } = DEFAULT_SETTINGS;

/** The regions of n3, which has begun to serve. The other members are the test. */
function world(region: string | undefined) {
  const { context, clock, asked } = contextOf({ self: 'n3' });
  const takes: boolean[] = [];
  const leadership = { takesWrites: false, isAvailable: true };
  const regions = new Regions(
    { ...context, transport: { ...context.transport, region }, takeRegionWrites: (one) => takes.push(one) },
    { peers: { trusts: () => true }, leadership, proposer: { isFastPath: true } },
  );
  regions.start();
  const answer = (member: string, theirs: string, isFastPath = false) => {
    const report = { region: theirs, isLeader: isFastPath, isFastPath };
    asked.findLast(({ to }) => to === member)?.answer({ type: 'region', sender: processOf(member), report });
  };
  return { regions, context, clock, asked, takes, leadership, answer };
}

test('a member takes its region once a majority answers, and passes to the one that fast-proposes', () => {
  const { regions, takes, answer } = world('north');
  answer('n2', 'west');
  expect([takes, regions.fastProposer]).toEqual([[true], undefined]);
  answer('n1', 'east', true);
  expect([takes, regions.fastProposer]).toEqual([[true], 'n1']);
});

test('a fast proposer that was given up counts again with its next answer', async () => {
  const { regions, clock, takes, answer } = world('north');
  answer('n1', 'east', true);
  regions.giveUp('n1');
  expect([takes, regions.fastProposer]).toEqual([[true], undefined]);
  await clock.pass(heartbeatMs);
  answer('n1', 'east', true);
  expect(regions.fastProposer).toBe('n1');
});

describe('it leaves its region to the others', () => {
  type World = ReturnType<typeof world>;
  test.each<[string, (of: World) => unknown]>([
    ['when nobody answers any more', ({ clock }) => clock.pass(peerSilentMs + heartbeatMs)],
    ['when its epoch ends', ({ context }) => context.lifetime.end()],
    [
      'when it stands aside',
      ({ leadership, regions }) => {
        leadership.isAvailable = false;
        regions.review();
      },
    ],
  ])('%s', async (_, happen) => {
    const made = world('north');
    made.answer('n1', 'east', true);
    await happen(made);
    expect(made.takes).toEqual([true, false]);
  });
});

test('a member whose NATS cluster has no name asks only after it was asked', async () => {
  const { regions, clock, asked } = world(undefined);
  await clock.pass(heartbeatMs);
  expect(asked).toEqual([]);
  const answers: PeerMessage[] = [];
  regions.hear((answer) => answers.push(answer));
  await clock.pass(heartbeatMs);
  expect(answers).toMatchObject([{ report: { region: null, isLeader: false, isFastPath: false } }]);
  expect(asked.map(({ to }) => to)).toEqual(['n1', 'n2']);
});
