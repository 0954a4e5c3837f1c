import { afterEach, beforeEach, expect, test } from 'vitest';
import { createRegisters, type Registers } from '../../src/index.ts';
import { createDecisionPublisher } from '../../src/node/nats/decision-publisher.ts';
import { PATIENT } from '../support/patient.ts';
import { type ServiceWorld, startServiceWorld } from '../support/service-world.ts';

let world: ServiceWorld;
let registers: Registers;
beforeEach(async () => {
  world = await startServiceWorld();
  registers = createRegisters(world.client, { ...PATIENT, cacheBytesMax: 100_000 });
});
afterEach(() => world.close());

test('a register that was seen decided is read again without a request: after a read, a win and a loss', async () => {
  world.member.hold('read', '{"owner":"bob"}', 'of-bob');
  world.member.hold('lost', '"carol"', 'of-carol');
  const found = await registers.find('read');
  const won = await registers.write('won', { owner: 'alice' });
  await registers.write('lost', 'alice');
  const { outMsgs } = world.client.stats();
  expect(await registers.find('read')).toEqual(found);
  expect(await registers.find('won')).toEqual({
    name: 'won',
    value: { owner: 'alice' },
    bytes: won.bytes,
    ballot: won.ballot,
    winner: won.opId,
  });
  expect(await registers.find('lost')).toMatchObject({ value: 'carol', winner: 'of-carol' });
  expect(await registers.readBytes('lost')).toEqual(new TextEncoder().encode('"carol"'));
  for await (const { outcome } of registers.readMany(['read', 'won', 'lost'])) expect(outcome).toBe('decided');
  expect(world.client.stats().outMsgs).toBe(outMsgs);
});

test('an empty register is asked for each time', async () => {
  expect(await registers.read('a')).toBeUndefined();
  world.member.hold('a', '1');
  expect(await registers.read('a')).toBe(1);
  expect(await registers.read('a')).toBe(1);
  expect(world.member.reads).toEqual(['a', 'a']);
});

test('what a caller does to a value changes nothing of what the next one gets', async () => {
  world.member.hold('a', '{"owner":"bob"}');
  for (let time = 0; time < 3; time += 1) {
    const found = await registers.find('a');
    expect(found).toMatchObject({ value: { owner: 'bob' }, bytes: new TextEncoder().encode('{"owner":"bob"}') });
    found?.bytes.fill(0);
    (found?.value as { owner: string }).owner = 'eve';
  }
});

test('an event, which anybody may publish, is not kept', async () => {
  const watch = registers.watch();
  const decision = {
    ballot: { round: 1, member: 'n1', incarnation: 1 },
    proposal: { opId: 'o', value: new TextEncoder().encode('"forged"') },
  };
  createDecisionPublisher({ connection: world.client })({ type: 'decided', name: 'a', decision });
  for await (const _ of watch) break;
  expect(await registers.read('a')).toBeUndefined();
});

test('no more is kept than there is room for, and nothing unless it is asked for', async () => {
  const small = createRegisters(world.client, { ...PATIENT, cacheBytesMax: 10_000 });
  for (const name of ['a', 'b', 'c']) world.member.hold(name, 'x'.repeat(4_000));
  for (const name of ['a', 'b', 'c', 'a', 'c']) await small.read(name);
  expect(world.member.reads).toEqual(['a', 'b', 'c', 'a']);
  const none = createRegisters(world.client, PATIENT);
  await none.read('a');
  await none.read('a');
  expect(world.member.reads).toHaveLength(6);
  for (const cacheBytesMax of [0, -1, 1.5, Number.NaN]) {
    expect(() => createRegisters(world.client, { cacheBytesMax })).toThrow(/cacheBytesMax/);
  }
});

test('a signal that is aborted ends also a read that needs no request', async () => {
  world.member.hold('a', '1');
  await registers.read('a');
  await expect(registers.read('a', { signal: AbortSignal.abort(new Error('enough')) })).rejects.toThrow('enough');
});
