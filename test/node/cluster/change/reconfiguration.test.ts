import { describe, expect, test, vi } from 'vitest';
import { DamagedBlockError } from '../../../../src/common/contract/damaged-block.ts';
import { encodeChoice } from '../../../../src/common/formats/epoch.ts';
import { encodePulled, JOURNAL_START } from '../../../../src/common/formats/journal.ts';
import type { PeerMessage } from '../../../../src/common/ports.ts';
import { Reconfiguration, type ReconfigurationParts } from '../../../../src/node/cluster/change/reconfiguration.ts';
import { GoneError } from '../../../../src/node/follow/source.ts';
import { type Choice, NO_EPOCH } from '../../../../src/protocol/epochs.ts';
import { contextOf, live } from '../../../support/member/context.ts';
import { settled } from '../../../support/member/manual-clock.ts';
import { processOf } from '../../../support/member/process.ts';
import { DECIDED, DECISION, decidedWith, TestStore, VOTED } from '../../../support/member/test-store.ts';

const REPLICAS = ['n1', 'n2', 'n3'].map((member) => ({ member, storeId: `disk-of-${member}` }));
const CHOICE: Choice = {
  number: 1,
  replicas: REPLICAS,
  seals: ['disk-of-n1', 'disk-of-n2', 'disk-of-n3'],
  transferredState: ['_epoch.1.part'],
  journals: REPLICAS.map((replica) => ({ ...replica, commit: 5 })),
};
const decisionOf = (value: Uint8Array) => ({ ...DECISION, proposal: { opId: 'op', value } });
const PART = decisionOf(
  encodePulled({
    type: 'pulled',
    sender: processOf('n2'),
    next: JOURNAL_START,
    registers: [{ name: 'a', ...DECIDED }],
  }),
);

/** Member n1 in epoch 0. Its disk finishes a seal, and a majority answers reads, when the test says so. */
function world() {
  const [store, donor] = [new TestStore('n1'), new TestStore('n2')];
  const { context, clock, steps, events, failures } = contextOf();
  const around = { isReadable: true, finishSealing: () => undefined as unknown };
  const sealing = new Promise<void>((resolve) => {
    around.finishSealing = resolve;
  });
  const parts = {
    peers: { stop: vi.fn() },
    presence: { stop: vi.fn() },
    leadership: { stop: vi.fn(), setLeftBehind: vi.fn() },
    proposer: { stop: vi.fn() },
    tasks: { handBack: vi.fn() },
    acceptor: { seal: vi.fn(() => sealing.then(() => store.seal())), stopVoting: vi.fn(), take: store.take },
    catchUp: {
      follows: [{ storeId: 'disk-of-n2', commit: 3, undecided: [] }],
      wake: vi.fn(),
      stop: vi.fn(),
      pause: vi.fn(),
    },
    sourceOf: () => donor.source,
    linkTo: (member: string) => ({ slowness: member === 'n2' ? 4 : 0 }),
    reader: {
      handBack: vi.fn(),
      setLeftBehind: vi.fn(),
      read: (_: string, settle: (result: unknown) => void) =>
        settle(around.isReadable ? { outcome: 'decided', decision: PART } : { outcome: 'unavailable' }),
    },
  };
  const reconfiguration = new Reconfiguration({ ...context, store }, parts as unknown as ReconfigurationParts);
  const states = live(context, reconfiguration.child);
  const answers: PeerMessage[] = [];
  const askToSeal = (epoch: number) => {
    reconfiguration.onSeal({ type: 'seal', sender: processOf('n2'), epoch }, (answer) => answers.push(answer));
    return settled();
  };
  const learn = (choice: Choice) => {
    reconfiguration.onDecided('_epoch.1', decisionOf(encodeChoice(choice)));
    return clock.pass(1_000);
  };
  /** The donor says that it votes in a later epoch. */
  const hearDonor = (number = 1, over = {}) => {
    reconfiguration.onMoved({ number, replicas: REPLICAS }, { ...donor.credentials(), ...over });
    return settled();
  };
  const state = () => states().reconfiguration;
  return {
    ...{ reconfiguration, context, store, donor, clock, steps, events, failures, around, parts, answers },
    ...{ state, askToSeal, learn, hearDonor },
  };
}

describe('a request to seal', () => {
  test('is answered once the seal is on disk, with how far the store has followed the others', async () => {
    const { around, parts, answers, state, askToSeal } = world();
    await askToSeal(1);
    expect(answers).toEqual([]);
    around.finishSealing();
    await settled();
    expect(answers).toEqual([{ type: 'sealed', sender: processOf('n1'), follows: parts.catchUp.follows }]);
    expect(state()).toBe('sealed');
  });

  test('hurries catching up if it is repeated', async () => {
    const { around, parts, askToSeal } = world();
    around.finishSealing();
    await askToSeal(1);
    expect(parts.catchUp.wake).not.toHaveBeenCalled();
    await askToSeal(1);
    expect(parts.catchUp.wake).toHaveBeenCalledOnce();
  });

  test.each([0, 2])('for epoch %i, which is not the next one, seals nothing', async (epoch) => {
    const { parts, askToSeal } = world();
    await askToSeal(epoch);
    expect(parts.acceptor.seal).not.toHaveBeenCalled();
  });

  test('is not answered by a member that has left its epoch meanwhile', async () => {
    const { around, answers, askToSeal, learn } = world();
    await askToSeal(1);
    await learn(CHOICE);
    around.finishSealing();
    await settled();
    expect(answers).toEqual([]);
  });
});

describe('a store enters the chosen epoch by itself', () => {
  test('only once it has saved the transferred state', async () => {
    const { store, clock, around, learn } = world();
    around.isReadable = false;
    await learn(CHOICE);
    expect(store.identity.epoch).toBe(0);
    around.isReadable = true;
    await clock.pass(1_000);
    expect([store.identity.epoch, store.states]).toEqual([1, { a: DECIDED }]);
  });

  test.each([
    ['its seal counts', { seals: CHOICE.seals.slice(1) }],
    ['the epoch names it', { replicas: REPLICAS.slice(1) }],
  ])('only if %s', async (_, over) => {
    const { store, learn } = world();
    await learn({ ...CHOICE, ...over });
    expect([store.identity.epoch, store.states]).toEqual([0, {}]);
  });

  test('after the member has stopped proposing, voting and saying heartbeat', async () => {
    const { store, steps, parts, learn } = world();
    const enter = vi.spyOn(store, 'enter');
    await learn(CHOICE);
    for (const stop of [parts.proposer.stop, parts.acceptor.stopVoting, parts.peers.stop, parts.catchUp.stop])
      expect(stop).toHaveBeenCalledBefore(enter);
    expect([parts.presence.stop.mock.calls, steps]).toEqual([[[true]], ['MOVED']]);
  });

  test('and then gives up the lead, and hands its writes and reads back', async () => {
    const { store, parts, learn } = world();
    const enter = vi.spyOn(store, 'enter');
    await learn(CHOICE);
    for (const call of [parts.leadership.stop, parts.tasks.handBack, parts.reader.handBack])
      expect(call).toHaveBeenCalledAfter(enter);
  });

  test('and skips the other sealed journals up to their seals, unless it has followed them further', async () => {
    const { store, learn } = world();
    store.noteFollowed('n3', { storeId: 'disk-of-n3', commit: 8 });
    await learn(CHOICE);
    expect(Object.fromEntries(store.followed)).toEqual({
      n2: { storeId: 'disk-of-n2', commit: 5 },
      n3: { storeId: 'disk-of-n3', commit: 8 },
    });
  });
});

test('only the register of the next epoch chooses the members', async () => {
  const { reconfiguration } = world();
  for (const name of ['a', '_epoch.0', '_epoch.2']) reconfiguration.onDecided(name, decisionOf(encodeChoice(CHOICE)));
  expect(reconfiguration.isChosen).toBe(false);
});

describe('a store that copies from a member of a later epoch', () => {
  test('is sealed before it pulls anything, and enters once it has the whole journal', async () => {
    const { store, donor, around, parts, hearDonor } = world();
    await store.put(VOTED, 'a');
    await donor.put(VOTED, 'a', 'b');
    await hearDonor();
    expect([donor.pulls, parts.catchUp.pause.mock.calls]).toEqual([[], [[true]]]);
    around.finishSealing();
    await settled();
    expect([store.identity.epoch, store.states, store.followed.size]).toEqual([1, { a: VOTED, b: VOTED }, 1]);
  });

  test('skips the sealed journals if the donor knows how the epoch was chosen', async () => {
    const { store, donor, around, hearDonor } = world();
    await donor.put(decidedWith(encodeChoice(CHOICE)), '_epoch.1');
    around.finishSealing();
    await hearDonor();
    expect(store.followed.get('n3')).toEqual({ storeId: 'disk-of-n3', commit: 5 });
  });

  test('does not enter if the donor stops answering, and reports that', async () => {
    const { store, donor, events, around, parts, state, hearDonor } = world();
    await donor.put(VOTED, 'a', 'b');
    donor.onPull = ({ after }) => after.commit > 0 && Promise.reject(new GoneError('n2'));
    Object.assign(parts.peers, { epoch: { number: 0, replicas: REPLICAS } });
    around.finishSealing();
    await hearDonor();
    expect([store.identity.epoch, state()]).toEqual([0, { endingEpoch: 'sealing' }]);
    expect(parts.catchUp.pause).toHaveBeenLastCalledWith(false);
    expect(events).toMatchObject([{ type: 'trouble', what: expect.stringContaining('n2 does not answer') }]);
  });

  test('turns to a much faster donor in the middle of a page, and still copies that page', async () => {
    const { store, donor, around, hearDonor } = world();
    await donor.put(DECIDED, 'a');
    donor.onPull = () => void hearDonor(1, { member: 'n3', storeId: 'disk-of-n3' });
    around.finishSealing();
    await hearDonor();
    expect([store.identity.epoch, store.states]).toEqual([1, { a: DECIDED }]);
  });

  test('enters that epoch, whenever its read of an earlier transferred state ends', async () => {
    for (let ticks = 0; ticks < 20; ticks += 1) {
      const { store, donor, around, parts, learn, hearDonor } = world();
      const read = new Promise<(result: unknown) => void>((resolve) => {
        parts.reader.read = (_, settle) => resolve(settle);
      });
      await learn(CHOICE);
      const endRead = async () => {
        for (let tick = 0; tick < ticks; tick += 1) await undefined;
        (await read)({ outcome: 'decided', decision: PART });
      };
      donor.onPull = () => void endRead();
      around.finishSealing();
      await hearDonor(2);
      expect(store.identity.epoch).toBe(2);
    }
  });

  test('stops its member if the disk fails', async () => {
    const { store, donor, failures, around, hearDonor } = world();
    await donor.put(VOTED, 'a');
    store.save = () => Promise.reject(new Error('The disk failed.'));
    around.finishSealing();
    await hearDonor();
    expect([store.identity.epoch, failures]).toEqual([0, [new Error('The disk failed.')]]);
  });
});

describe('a sealed store that hears a donor', () => {
  /** It has a vote on `a`, and one on the only part of the transferred state. The donor has `b` too. */
  async function withVotedPart(choice = CHOICE) {
    const one = world();
    await one.store.put(VOTED, 'a');
    await one.store.put({ ...VOTED, accepted: PART }, '_epoch.1.part');
    await one.donor.put(DECIDED, 'a', 'b');
    await one.donor.put(decidedWith(encodeChoice(choice)), `_epoch.${choice.number}`);
    one.around.finishSealing();
    const held = () => [one.store.identity.epoch, one.store.states.a, one.store.states.b];
    return { ...one, held };
  }

  test('enters with the transferred state that it has voted on, and asks only how the epoch was chosen', async () => {
    const { store, donor, held, askToSeal, hearDonor } = await withVotedPart();
    await askToSeal(1);
    await hearDonor();
    expect([held(), donor.pulls.length]).toEqual([[1, DECIDED, undefined], 1]);
    expect(store.followed.get('n3')).toEqual({ storeId: 'disk-of-n3', commit: 5 });
  });

  test.each([
    ['its seal did not count', { ...CHOICE, seals: CHOICE.seals.slice(1) }],
    ['it lacks a part', { ...CHOICE, transferredState: [...CHOICE.transferredState, '_epoch.1.other'] }],
    ['the donor is an epoch further', { ...CHOICE, number: 2 }],
  ])('copies if %s', async (_, choice) => {
    const { held, askToSeal, hearDonor } = await withVotedPart(choice);
    await askToSeal(1);
    await hearDonor(choice.number);
    expect(held()).toEqual([choice.number, DECIDED, DECIDED]);
  });

  test('copies from the same donor if a part is in a damaged block', async () => {
    const { store, events, held, askToSeal, hearDonor } = await withVotedPart();
    vi.spyOn(store, 'loadForCopy').mockRejectedValueOnce(new DamagedBlockError('It is damaged.', 'Replace it.', 0));
    await askToSeal(1);
    await hearDonor();
    expect([held(), events]).toEqual([[1, DECIDED, DECIDED], []]);
  });

  test('stops its member if the disk fails to read a part', async () => {
    const { store, failures, askToSeal, hearDonor } = await withVotedPart();
    vi.spyOn(store, 'loadForCopy').mockRejectedValueOnce(new Error('The disk failed.'));
    await askToSeal(1);
    await hearDonor();
    expect([store.identity.epoch, failures]).toEqual([0, [new Error('The disk failed.')]]);
  });

  test('copies if it was not let in', async () => {
    const { context, held, askToSeal, hearDonor } = await withVotedPart();
    await askToSeal(1);
    Object.assign(context.life, { state: 'joining' });
    await hearDonor();
    expect(held()).toEqual([1, DECIDED, DECIDED]);
  });

  test('copies if it was not sealed before', async () => {
    const { held, hearDonor } = await withVotedPart();
    await hearDonor();
    expect(held()).toEqual([1, DECIDED, DECIDED]);
  });
});

describe('a cancelled step', () => {
  /** The member is saving the transferred state when it hears a donor, and its disk then fails. */
  async function withCancelledSave() {
    const one = world();
    const save = new Promise<(cause: Error) => void>((resolve) => {
      one.parts.acceptor.take = () => new Promise((_, reject) => resolve(reject));
    });
    await one.learn(CHOICE);
    await one.hearDonor();
    expect(one.state()).toBe('copying');
    const failSave = () => save.then((reject) => reject(new Error('The disk failed.'))).then(settled);
    return { ...one, failSave };
  }

  test('still stops the member if its disk fails', async () => {
    const { failures, failSave } = await withCancelledSave();
    await failSave();
    expect(failures).toEqual([new Error('The disk failed.')]);
  });

  test('fails no member that has ended, and has closed its store', async () => {
    const { context, failures, failSave } = await withCancelledSave();
    context.lifetime.end();
    await failSave();
    expect(failures).toEqual([]);
  });

  test('stops reading the transferred state, and leaves no timer', async () => {
    const { clock, around, parts, learn, hearDonor } = world();
    around.isReadable = false;
    await learn(CHOICE);
    const read = vi.spyOn(parts.reader, 'read');
    expect(clock.timers).toBe(1);
    await hearDonor();
    expect([clock.timers, read.mock.calls]).toEqual([0, []]);
  });
});

describe('a learner', () => {
  /** It has pulled the first page of a donor, and waits for the answer. */
  async function withCopyingLearner() {
    const one = world();
    const { store, donor, parts, around } = one;
    await store.enter({ number: NO_EPOCH, replicas: REPLICAS });
    Object.assign(parts.peers, { hasMet: () => true, isEnrolled: () => true });
    await donor.put(DECIDED, 'a', 'b');
    let answer: () => void = () => undefined;
    donor.onPull = () =>
      new Promise<void>((resolve) => {
        answer = resolve;
      });
    around.finishSealing();
    await one.hearDonor();
    const hearOthers = (number: number, replicas = REPLICAS.slice(1)) =>
      one.reconfiguration.onMoved({ number, replicas }, donor.credentials());
    return { ...one, hearOthers, answer: () => answer() };
  }

  test('gives up its copy when it has other members to follow, and enters only once', async () => {
    const { store, donor, parts, hearOthers, answer } = await withCopyingLearner();
    const enter = vi.spyOn(store, 'enter');
    hearOthers(2);
    hearOthers(3, REPLICAS.slice(2));
    donor.onPull = () => undefined;
    answer();
    await settled();
    expect(enter.mock.calls).toEqual([[{ number: NO_EPOCH, replicas: REPLICAS.slice(1) }]]);
    expect([store.states.b, parts.catchUp.pause.mock.calls]).toEqual([undefined, [[true]]]);
  });

  test('reports no wait once it has lost its last donor', async () => {
    const { reconfiguration, donor, clock, events, parts, state, answer } = await withCopyingLearner();
    Object.assign(parts.peers, { beat: () => undefined });
    reconfiguration.start();
    donor.onPull = () => Promise.reject(new GoneError('n2'));
    answer();
    await clock.pass(20_000);
    expect(state()).toBe('settled');
    expect(events).toMatchObject([{ what: expect.stringContaining('n2 does not answer') }]);
  });
});
