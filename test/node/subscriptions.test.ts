import { expect, test } from 'vitest';
import { Subscriptions } from '../../src/node/subscriptions.ts';

test('a member that withdraws ends every subscription, and later takes back those that it had', () => {
  const has = { writes: false, reads: true, rules: 0 };
  const service = {
    takeWrites: (writes: boolean) => Object.assign(has, { writes }),
    takeReads: (reads: boolean) => Object.assign(has, { reads }),
  };
  const subscriptions = new Subscriptions(service, () => {
    has.rules += 1;
    return () => Object.assign(has, { rules: has.rules - 1 });
  });
  subscriptions.set('takesRules', true);
  subscriptions.set('takesRegionWrites', true);
  subscriptions.set('isWithdrawn', true);
  expect(has).toEqual({ writes: false, reads: false, rules: 0 });
  subscriptions.set('isWithdrawn', false);
  expect(has).toEqual({ writes: true, reads: true, rules: 1 });
});
