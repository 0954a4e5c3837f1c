import { describe, expect, test } from 'vitest';
import { decodeChoice } from '../../../../src/common/formats/epoch.ts';
import type { PulledRegister } from '../../../../src/common/formats/journal.ts';
import { Coordinator, type CoordinatorParts } from '../../../../src/node/cluster/change/coordinator.ts';
import { GoneError } from '../../../../src/node/follow/source.ts';
import type { Replica } from '../../../../src/protocol/epochs.ts';
import { contextOf } from '../../../support/member/context.ts';
import { settled } from '../../../support/member/manual-clock.ts';
import { DECISION, decidedWith, TestStore, VOTED } from '../../../support/member/test-store.ts';

const replicaOf = (member: string): Replica => ({ member, storeId: `disk-of-${member}` });

/** Member n1 of three, which ends epoch 0 for some next members. */
function world(...next: string[]) {
  const stores = [new TestStore('n1'), new TestStore('n2'), new TestStore('n3')] as const;
  const { context, clock, asked, failures } = contextOf({ credentials: stores[0].credentials });
  const step = { signal: new AbortController().signal, waitsFor: () => undefined, pause: settled };
  const written = new Map<string, Uint8Array>();
  const registers = {
    writeTransferredState: async (_: number, transferredState: readonly PulledRegister[]) =>
      step.signal.aborted ? undefined : transferredState.map(({ name }) => `part-with-${name}`),
    write: async (name: string, value: Uint8Array) => written.set(name, value) && DECISION,
  };
  const coordinator = new Coordinator(context, {
    peers: { epoch: { number: 0, replicas: stores.map(({ replica }) => replica) }, trusts: () => true },
    acceptor: { seal: async () => undefined },
    catchUp: { follows: [] },
    sourceOf: ({ member }: Replica) => stores.find(({ replica }) => replica.member === member)?.source,
    registers,
    waitLog: { report: () => undefined },
  } as unknown as CoordinatorParts);
  coordinator.wanted = next.map(replicaOf);
  const sealing = { result: undefined as string | undefined };
  /** Begins to seal, and lets some peers answer the first request. */
  const seal = async (...answering: TestStore[]) => {
    void coordinator.seal(step).then((result) => Object.assign(sealing, { result }));
    await clock.pass(0);
    for (const { credentials } of answering) asked[0]?.answer({ type: 'sealed', sender: credentials(), follows: [] });
    await clock.pass(200);
    return sealing.result;
  };
  return { stores, clock, failures, coordinator, step, written, seal };
}

describe('the seals are enough', () => {
  test('only with a majority of the present members', async () => {
    expect(await world('n1').seal()).toBeUndefined();
  });

  test('only with enough stores that stay', async () => {
    const { stores, seal } = world('n1', 'n3', 'n4');
    expect(await seal(stores[1])).toBeUndefined();
  });
});

test('nothing is collected before the seals are enough', async () => {
  const { coordinator, step } = world('n1', 'n2', 'n3');
  expect(await coordinator.collect(step)).toBe('FAILED');
});

test('the choice names the seals that count, their transferred state, and the journals of those among them that stay', async () => {
  const { stores, coordinator, step, written, seal } = world('n2', 'n3');
  await stores[1].put(VOTED, 'a');
  await stores[2].put(VOTED, 'not-sealed');
  expect(await seal(stores[1])).toBe('MAJORITY_SEALED');
  expect(await coordinator.collect(step)).toBe('COLLECTED');
  expect(await coordinator.choose(step)).toBe(DECISION);
  expect(decodeChoice(written.get('_epoch.1') ?? new Uint8Array())).toEqual({
    number: 1,
    replicas: ['n2', 'n3'].map(replicaOf),
    seals: ['disk-of-n1', 'disk-of-n2'],
    transferredState: ['part-with-a'],
    journals: [{ ...replicaOf('n2'), commit: 1 }],
  });
});

test('no epoch is proposed whose transferred state was not written to its end', async () => {
  const { stores, coordinator, step, written, seal } = world('n1', 'n2', 'n3');
  await seal(stores[1]);
  await coordinator.collect(step);
  step.signal = AbortSignal.abort();
  expect([await coordinator.choose(step), written.size]).toEqual([undefined, 0]);
});

describe('an incomplete comparison is not the transferred state', () => {
  const LARGE = decidedWith(new Uint8Array(70_000));

  test.each([
    ['LAGGING', 2],
    ['LEFT_OUT', 3],
  ])('if a store lacks many decisions (%s with %i seals)', async (result, seals) => {
    const { stores, coordinator, step, seal } = world('n1', 'n2', 'n3');
    for (const store of [stores[0], stores[2]]) await store.put(LARGE, 'a');
    await seal(...stores.slice(1, seals));
    expect(await coordinator.collect(step)).toBe(result);
  });

  test.each([
    ['FAILED', 2],
    ['LEFT_OUT', 3],
  ])('if a store does not answer (%s with %i seals)', async (result, seals) => {
    const { stores, coordinator, step, seal } = world('n1', 'n2', 'n3');
    await seal(...stores.slice(1, seals));
    stores[1].onPull = () => Promise.reject(new GoneError('n2'));
    expect(await coordinator.collect(step)).toBe(result);
  });

  test('if no majority answers, which leaves no member out', async () => {
    const { stores, coordinator, step, seal } = world('n1', 'n2', 'n3');
    await seal(stores[1], stores[2]);
    stores[1].onPull = () => Promise.reject(new GoneError());
    expect(await coordinator.collect(step)).toBe('FAILED');
  });

  test('if a store fails', async () => {
    const { stores, coordinator, step, seal } = world('n1', 'n2', 'n3');
    await seal(stores[1]);
    stores[0].onPull = () => Promise.reject(new Error('The disk failed.'));
    await expect(coordinator.collect(step)).rejects.toThrow('The disk failed.');
  });

  test.each([
    ['LEFT_OUT', () => new Promise(() => undefined)],
    ['FAILED', () => undefined],
  ])('if the step ends meanwhile (%s)', async (result, onPull) => {
    const { stores, coordinator, step, seal } = world('n1', 'n2', 'n3');
    await seal(stores[1]);
    stores[1].onPull = onPull;
    step.signal = AbortSignal.abort();
    expect(await coordinator.collect(step)).toBe(result);
  });
});

test('a comparison waits for a slow store, unless that takes long and the others are enough', async () => {
  const { stores, clock, coordinator, step, seal } = world('n1', 'n2', 'n3');
  await seal(stores[1], stores[2]);
  stores[1].onPull = settled;
  stores[2].onPull = () => new Promise(() => undefined);
  const results: string[] = [];
  void coordinator.collect(step).then((result) => results.push(result));
  for (let turn = 0; turn < 3; turn += 1) await settled();
  expect(results).toEqual([]);
  clock.step(10_000);
  for (let turn = 0; turn < 3; turn += 1) await settled();
  expect([results, await coordinator.collect(step)]).toEqual([['LEFT_OUT'], 'COLLECTED']);
});

test.each([
  [new Error('The disk failed.'), 1],
  [new GoneError('n1'), 0],
])(
  'a read that fails after its comparison was given up stops the member only for the disk (%s)',
  async (cause, count) => {
    const { stores, failures, coordinator, step, seal } = world('n1', 'n2', 'n3');
    await seal(stores[1]);
    const read = new Promise<(cause: Error) => void>((resolve) => {
      stores[0].onPull = () => new Promise((_, reject) => resolve(reject));
    });
    step.signal = AbortSignal.abort();
    await coordinator.collect(step);
    (await read)(cause);
    await settled();
    expect(failures).toEqual(Array(count).fill(cause));
  },
);

test.each([
  ['LEFT_OUT', 2],
  ['FAILED', 1],
])('a coordinator that needs a damaged block of its own goes on: %s with %i other seals', async (outcome, others) => {
  const { stores, failures, coordinator, step, seal } = world('n1', 'n2', 'n3');
  await stores[0].put(VOTED, 'old');
  stores[0].damageRegister('old');
  await seal(...stores.slice(1, 1 + others));
  expect([await coordinator.collect(step), failures]).toEqual([outcome, []]);
});
