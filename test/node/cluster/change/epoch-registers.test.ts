import { describe, expect, test } from 'vitest';
import { EpochRegisters, type EpochRegistersParts } from '../../../../src/node/cluster/change/epoch-registers.ts';
import type { Step } from '../../../../src/node/cluster/change/step.ts';
import type { Choice } from '../../../../src/protocol/epochs.ts';
import { contextOf } from '../../../support/member/context.ts';
import { settled } from '../../../support/member/manual-clock.ts';
import { DECIDED, DECISION, TestStore } from '../../../support/member/test-store.ts';

const STEP: Step = { signal: new AbortController().signal, waitsFor: () => undefined, pause: settled };

describe('the registers of an epoch', () => {
  const REGISTERS = ['a', 'b'].map((name) => ({ name, ...DECIDED }));

  /** Registers that are decided at the second attempt, and a member that takes the transferred state from them. */
  function world() {
    const store = new TestStore('n1');
    const decided = new Map<string, typeof DECISION | undefined>();
    const tasks: Pick<EpochRegistersParts['tasks'], 'write'> = {
      write: (name, proposal, settle) => {
        const decision = decided.has(name) ? { ...DECISION, proposal } : undefined;
        decided.set(name, decision);
        settle(decision === undefined ? { type: 'timeout', isProposed: true } : { type: 'decided', decision });
      },
    };
    const reader: Pick<EpochRegistersParts['reader'], 'read'> = {
      read: (name, settle) => {
        const decision = decided.get(name);
        settle(name === 'moved' ? undefined : decision ? { outcome: 'decided', decision } : { outcome: 'unavailable' });
      },
    };
    // Each register of the transferred state takes a part of its own.
    const { context } = contextOf({ settings: { batchBytesMax: 400 } });
    const registers = new EpochRegisters(context, { tasks, reader, acceptor: store } as unknown as EpochRegistersParts);
    const take = (transferredState: readonly string[] = []) =>
      registers.saveTransferredState({ transferredState } as Choice);
    return { store, registers, take };
  }

  test('bring every part of a state transfer to the store that takes it, as decided', async () => {
    const { store, registers, take } = world();
    const names = await registers.writeTransferredState(1, REGISTERS, STEP);
    expect(names).toEqual(['_epoch.1.6-srvsession-of-n1.1', '_epoch.1.6-srvsession-of-n1.2']);
    expect(await take(names)).toBe(true);
    expect(Object.entries(store.states).map(([name, held]) => ({ name, ...held }))).toEqual(REGISTERS);
  });

  test('do not count as taken while one part cannot be read', async () => {
    const { take } = world();
    expect([await take(['unreadable']), await take(['moved'])]).toEqual([false, false]);
  });
});
