import { withRulesFirst } from '../../../src/node/follow/retired-source.ts';
import { GoneError, type Source } from '../../../src/node/follow/source.ts';
import { RuleLog } from '../../../src/node/retire/rule-log.ts';
import type { Tasks } from '../../../src/node/roles/proposer/tasks.ts';
import type { Proposal } from '../../../src/protocol/register.ts';
import { contextOf } from '../../support/member/context.ts';
import { DECISION, TestStore } from '../../support/member/test-store.ts';

const gone: Source = () => Promise.reject(new GoneError());

/** The log of retirement at n1, one of three members that have met. The test decides what its proposals come to. */
export function world() {
  const stores = [new TestStore('n1'), new TestStore('n2'), new TestStore('n3')] as const;
  const [store, ...peers] = stores;
  for (const { identity, credentials } of peers) store.peers.set(identity.member, { ...credentials(), enrolled: true });
  const { clock, failures, ...made } = contextOf();
  const context = { ...made.context, store };
  /** Returns the proposal that is decided in place of one of n1; undefined if no majority answers. */
  const paxos = { decide: (proposal: Proposal): Proposal | undefined => proposal };
  const tasks: Pick<Tasks, 'write'> = {
    write: (_, own, settle) => {
      const proposal = paxos.decide(own);
      settle(
        proposal ? { type: 'decided', decision: { ...DECISION, proposal } } : { type: 'timeout', isProposed: true },
      );
    },
  };
  const log = new RuleLog(context, {
    tasks,
    acceptor: store,
    sourceOf: ({ storeId }) =>
      withRulesFirst(context, stores.find(({ replica }) => replica.storeId === storeId)?.source ?? gone, store.take),
  });
  /** Lets a store answer after a time. */
  const delay = (one: TestStore, delayMs: number) => {
    one.onPull = () => new Promise<void>((resolve) => clock.setTimeout(resolve, delayMs));
  };
  return { context, stores, clock, failures, paxos, log, delay };
}
