import { expect, test } from 'vitest';
import { ALL_SEEDS_MS, seedsOf } from '../../faults/doubles/seeds.ts';
import { Dice } from '../../faults/simulation/dice.ts';
import { ErasureWorld, MEMBERS, type Reach } from './erasure-world.ts';

const STEPS = 30;
const PROCESSES = [...MEMBERS, 'tool'];
const REACHES: readonly Reach[] = ['answered', 'answered', 'no responders', 'no responders', 'lost', 'denied'];

const EVENTS: Readonly<Record<string, (world: ErasureWorld, dice: Dice) => unknown>> = {
  async write(world, dice) {
    for (let count = 0; count < 4; count += 1) await world.write(`users.${dice.below(8)}.${dice.below(9)}`);
  },
  retire: (world, dice) =>
    world.retire(
      dice.chance(0.9)
        ? { kind: 'name', name: `users.${dice.below(8)}` }
        : { kind: 'number', name: 'users', stem: '', before: 2 },
    ),
  wait: (world, dice) => world.clock.pass(dice.below(4_000)),
  'change one link': (world, dice) => world.reach.set(dice.pick(PROCESSES), dice.pick(REACHES)),
  'change all links': (world, dice) => setAll(world, dice.pick(REACHES)),
  restart: (world, dice) => world.start(dice.pick(MEMBERS)),
  'fall silent': (world, dice) => dice.chance(0.3) && world.silence(dice.pick(MEMBERS)),
  'move the writes': (world, dice) => Object.assign(world, { leadership: dice.pick(MEMBERS) }),
  'replace a member'(world, dice) {
    const member = dice.pick(MEMBERS);
    // The verdict assumes that some member which has seen the stream keeps its directory.
    if (!MEMBERS.some((other) => other !== member && world.disks.get(other)?.sighting)) return;
    world.disks.delete(member);
    world.start(member);
  },
  'delete the stream': (world, dice) => dice.chance(0.1) && Object.assign(world, { stream: undefined }),
};

function setAll(world: ErasureWorld, reach: Reach): void {
  for (const process of PROCESSES) world.reach.set(process, reach);
}

/** Checks the verdict after each event by what the stream holds, and once more when all is well again. */
async function check(seed: number, isForgetful = false): Promise<string[]> {
  const [dice, world] = [new Dice(seed), new ErasureWorld(isForgetful)];
  const createdAt = dice.pick([0, 0, 5, STEPS]);
  const verdicts: string[] = [];
  await world.retire({ kind: 'name', name: 'first' });
  for (let step = 0; step < STEPS; step += 1) {
    if (step === createdAt) world.createStream();
    const event = dice.pick([...Object.keys(EVENTS), 'write', 'retire']);
    await EVENTS[event]?.(world, dice);
    const { verdict, state } = await world.ask();
    const where = `seed ${seed}, step ${step}: ${event}`;
    if (verdict === 'yes' || state === 'removed') expect(world.kept, `falsely reassured, ${where}`).toEqual([]);
    if (world.stream === undefined) expect(verdict, where).not.toBe('no');
    verdicts.push(verdict);
  }
  setAll(world, world.hadStream ? 'answered' : dice.pick(['answered', 'no responders', 'denied'] as const));
  for (const member of MEMBERS) world.start(member);
  await world.clock.pass(5_000);
  expect(world.stream ? ['erased', 'removed'] : [undefined], `seed ${seed}`).toContain((await world.ask()).state);
  expect(world.kept, `seed ${seed}`).toEqual([]);
  return verdicts;
}

test('the verdict is never yes while the stream has a value, and is settled once all answer', {
  timeout: ALL_SEEDS_MS,
}, async () => {
  const verdicts = new Set<string>();
  for (const seed of seedsOf(30)) for (const verdict of await check(seed)) verdicts.add(verdict);
  expect(verdicts).toEqual(new Set(['yes', 'no', 'unknown']));
});

test('the runs find members that take "no responders" for no stream', async () => {
  const checkAll = async () => {
    for (const seed of seedsOf(30)) await check(seed, true);
  };
  await expect(checkAll()).rejects.toThrow('falsely reassured');
});
