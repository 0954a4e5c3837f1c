import type { WriteResult } from '../../../src/common/contract/outcomes.ts';
import type { PeerMessage } from '../../../src/common/ports.ts';
import type { Reconfiguration } from '../../../src/node/cluster/change/reconfiguration.ts';
import { Leadership } from '../../../src/node/cluster/leadership/leadership.ts';
import { SlowHome } from '../../../src/node/cluster/leadership/slow-home.ts';
import { Peers } from '../../../src/node/cluster/peers.ts';
import { PrefixWatch } from '../../../src/node/cluster/presence.ts';
import { JournalPages } from '../../../src/node/follow/journal-pages.ts';
import { Acceptor } from '../../../src/node/roles/acceptor/acceptor.ts';
import type { Job } from '../../../src/node/roles/acceptor/acceptor-inbox.ts';
import { DecisionCache } from '../../../src/node/roles/decision-cache.ts';
import { Learner } from '../../../src/node/roles/learner.ts';
import { Messenger } from '../../../src/node/roles/messenger.ts';
import { Router, type RouterParts } from '../../../src/node/router.ts';
import type { FastAccept, Reply } from '../../../src/protocol/messages.ts';
import { contextOf } from '../../support/member/context.ts';
import { processOf } from '../../support/member/process.ts';
import { ballotOf, proposal } from '../../support/paxos.ts';

const MEMBERS = ['n1', 'n2', 'n3'];

/** The first fast accept of n1, of these names. */
export function fastAcceptOf(...names: string[]): FastAccept {
  const writes = names.map((name) => ({ name, proposal: proposal('v') }));
  return { ballot: ballotOf(0, 'n1', 3), number: 1, writes, chosen: [] };
}

/** The replies of an acceptor that accepts all of a fast accept. */
export function acceptedOf({ ballot, writes }: FastAccept): Reply[] {
  return writes.map(({ name }) => ({ type: 'accepted', name, ballot }));
}

/** The messenger and the router of a member that has met the others. What its acceptor is asked is for the test to answer. */
export function world({
  self = 'n2',
  members = MEMBERS,
  isAdmitted = true,
  enrolled = true,
  payloadBytesMax = 1_048_576,
} = {}) {
  const noted: (readonly string[])[] = [];
  const markDecided = (names: readonly string[]) => void (names.length > 0 && noted.push(names));
  const kit = contextOf({
    self,
    members,
    payloadBytesMax,
    state: isAdmitted ? 'serving' : 'joining',
    store: { enrolled, markDecided },
  });
  const { context, store } = kit;
  for (const member of members) if (member !== self) store.peers.set(member, { ...processOf(member), enrolled: true });
  const peers = new Peers(context, () => undefined);
  const presence = new PrefixWatch(context, peers);
  const learned: string[] = [];
  const learner = new Learner(context, new DecisionCache(1_000_000));
  learner.deliverTo({
    tasks: { onDecided: (name) => learned.push(name) },
    reconfiguration: { onDecided: () => undefined },
  });
  const jobs: Job[] = [];
  class Asked extends Acceptor {
    override ask(job: Job): boolean {
      return jobs.push(job) > 0;
    }
  }
  /** What is said of who takes the writes. */
  const charges: PeerMessage[] = [];
  class Hearing extends Leadership {
    override hear(message: PeerMessage): void {
      charges.push(message);
    }
  }
  const acceptor = new Asked(context, learner);
  const leadership = new Hearing(context, members, peers, { canServe: true });
  const journal = new JournalPages(context, acceptor);
  const reconfiguration = undefined as unknown as Reconfiguration;
  const messenger = new Messenger(context, peers, acceptor);
  /** The writes that other members have passed, each with the function that settles it. */
  const passed = new Map<string, (result: WriteResult | undefined) => void>();
  const requests: RouterParts['requests'] = {
    taken: { operations: 0, bytes: 0 },
    writePassed: (name, _, done) => void passed.set(name, done),
  };
  const regions = { isFastPath: true, questions: 0, hear: () => void ++regions.questions };
  const parts = {
    peers,
    presence,
    acceptor,
    learner,
    messenger,
    requests,
    leadership,
    slowHome: new SlowHome(context),
    regions,
    journal,
    reconfiguration,
  };
  const router = new Router(context, parts, 'n1');
  const answers: PeerMessage[] = [];
  const receive = (message: PeerMessage) => router.receive(message, (answer) => answers.push(answer));
  return { ...kit, messenger, jobs, charges, learned, noted, answers, passed, regions, receive };
}
