import { expect, test } from 'vitest';
import { tableOf } from '../../src/cli/commands/status.ts';
import { reportOf } from '../../src/cli/status/report.ts';
import type { ServiceStatus } from '../../src/common/contract/status.ts';
import { FakeMember } from '../support/fake-member.ts';

/** Reports on members in these regions. `-` is a region without a name, and `?` a member that does not answer. */
function reportIn(layout: string, given: Partial<ServiceStatus> = {}) {
  const regions = layout.split(' ');
  const members = regions.map((_, index) => `n${index + 1}`);
  const answers = regions.map((region, index) => ({
    ...new FakeMember().status(),
    prefix: 'register',
    member: `n${index + 1}`,
    members,
    region: region === '-' ? undefined : region,
    takesRegionWrites: region !== regions[0],
    ...given,
  }));
  return reportOf(answers.filter(({ region }) => region !== '?'));
}

test.each([
  ['east east north', 'east, which has 2 of 3 members (n1, n2)'],
  ['east west west north', 'west, which has 2 of 4 members (n2, n3)'],
  ['east west east ? east', 'east, which has 3 of 5 members (n1, n3, n5)'],
  ['- - edge', 'without a name, which has 2 of 3 members (n1, n2)'],
])('status warns of a region whose loss leaves no majority: %s', (layout, region) => {
  const report = reportIn(layout);
  expect(report.warnings).toHaveLength(1);
  expect(tableOf(report)).toContain(`\nwarning: The cluster would not survive the loss of the region ${region}.`);
  expect(report.quorum).toBe(true);
});

test.each(['east west north', 'east west ?', 'east east west west north', 'east east east', '- - -'])(
  'status has no warning for %s',
  (layout) => expect(reportIn(layout, { natsVersion: '2.10.28' }).warnings).toBeUndefined(),
);

test('status warns of an old NATS server only in regions', () => {
  const old = { natsVersion: '2.9.10' };
  expect(reportIn('east west north', old).warnings).toEqual([expect.stringContaining('of n1, n2, n3 has 2.9.10')]);
  expect(reportIn('east east east', old).warnings).toBeUndefined();
});
