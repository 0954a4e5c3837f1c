import type { Leadership } from './cluster/leadership/leadership.ts';
import { Regions } from './cluster/leadership/regions.ts';
import type { Peers } from './cluster/peers.ts';
import type { PrefixWatch } from './cluster/presence.ts';
import type { Readiness } from './readiness.ts';
import { Acceptor } from './roles/acceptor/acceptor.ts';
import type { MemberContext } from './roles/context.ts';
import { DecisionCache } from './roles/decision-cache.ts';
import { Learner } from './roles/learner.ts';
import { Messenger } from './roles/messenger.ts';
import { Forwarder } from './roles/proposer/forwarder.ts';
import { Proposer } from './roles/proposer/proposer.ts';
import { Tasks } from './roles/proposer/tasks.ts';
import { QuorumReader } from './roles/reader/reader.ts';
import { Requests } from './roles/requests.ts';

interface RolesParts {
  readonly peers: Peers;
  readonly presence: PrefixWatch;
  readonly leadership: Leadership;
  readonly readiness: Readiness;
}

/**
 * Creates the roles of Paxos for one member, each from those before it: learner, acceptor, proposer and reader.
 * @param onRetired called when the store has applied more rules of retirement.
 */
export function createRoles(
  context: MemberContext,
  { peers, presence, leadership, readiness }: RolesParts,
  onRetired: () => void,
) {
  const decisions = new DecisionCache(context.settings.decisionsBytesMax);
  const learner = new Learner(context, decisions);
  const acceptor = new Acceptor(context, learner, () => {
    context.reach?.('erasing: rule applied');
    decisions.clear();
    onRetired();
  });
  const messenger = new Messenger(context, peers, acceptor);
  const proposer = new Proposer(context, messenger, learner, acceptor, (): boolean => regions.isSpread);
  const regions = new Regions(context, { peers, leadership, proposer });
  const tasks = new Tasks(context, new Forwarder(context, { proposer, messenger, learner, fastProposers: regions }));
  const reader = new QuorumReader(context, messenger, learner, tasks);
  const requests = new Requests(context, { prefix: presence, peers: messenger, readiness }, tasks, reader, decisions);
  return { learner, acceptor, messenger, proposer, regions, tasks, reader, requests };
}
