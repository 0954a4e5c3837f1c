import { expect, test } from 'vitest';
import { explainService } from './command.ts';
import { simulateService } from './run.ts';
import { SCENES } from './scenes.ts';
import type { Tampering } from './service-world.ts';

/** In regions, NATS gives requests to two members with this seed. */
const SEED = 6;
const PLAY = { scene: SCENES.overloadedHome, hasRegions: true };

test('no refused write takes effect when an overloaded home and its acting leader both get it', async () => {
  const run = await simulateService(SEED, PLAY);
  expect([...explainService(run)]).toEqual([]);
  expect(run.world.faults.get('request given to two members')).toBeGreaterThan(10);
  expect(run.world.members.filter(({ status }) => status?.takesRegionWrites)).toEqual([]);
});

test('the checker finds members that do not notice the duplicates', async () => {
  const route: Tampering['route'] = (subject, subscribers) => (subject.includes('.@.queue.') ? [] : subscribers);
  const { violations } = await simulateService(SEED, { ...PLAY, tampering: { route } });
  expect(violations.map(({ property }) => property)).toContain('linearizability');
});
