import { randomUUID } from 'node:crypto';
import { DUPLICATES_WARNING } from '../../common/contract/routing.ts';
import { runbookOf } from '../../common/contract/runbook.ts';
import { NO_EPOCH } from '../../protocol/epochs.ts';
import { Denials } from '../nats/denials.ts';
import { QueueCheck } from '../nats/queue-check.ts';
import { QueueWeight } from '../nats/queue-weight.ts';
import { type Garbage, NatsTransport } from '../nats/transport.ts';
import type { Tracer } from '../observe/tracer.ts';
import type { Wiring } from './wiring.ts';

type PeerListeners = Pick<Wiring, 'onBroken' | 'onFailure'> & { tracer: Tracer; onGarbage: (garbage: Garbage) => void };

/** Connects a member to its peers: a transport for each epoch, the checks of permissions and queue groups, and its weight. */
export function wirePeers(
  { nats, store, isObserver, endings }: Pick<Wiring, 'nats' | 'store' | 'isObserver' | 'endings'>,
  member: () => Wiring['member'],
  { onFailure, ...listeners }: PeerListeners,
) {
  const self = { ...nats, member: store.identity.member };
  const denials = new Denials({ ...self, isObserver, onDenied: (what) => member().reportLasting(what, 'nats-denies') });
  endings.push(() => denials.stop());
  const onDuplicates = () => member().report(DUPLICATES_WARNING, runbookOf('nats-routing'));
  const queueCheck = new QueueCheck({ ...self, onDuplicates, onFailure });
  const queueWeight = new QueueWeight(nats.connection, onFailure);
  endings.push(() => queueWeight.stop());
  let transport: NatsTransport | undefined;
  const closeTransport = async () => await transport?.close();
  endings.push(() => queueCheck.stop(), closeTransport);
  const isDenied = () => denials.isBetweenMembers;
  const newTransport = () => {
    void closeTransport();
    const { members, epoch } = store.identity;
    // A store without a vote may have the id of the member that it will replace. Only that member answers tools.
    const answersTools = isObserver || epoch !== NO_EPOCH;
    const ofEpoch = { members, answersTools, queueCheck: epoch === NO_EPOCH ? undefined : queueCheck };
    transport = new NatsTransport({ ...self, ...ofEpoch, ...listeners, session: randomUUID(), isDenied });
    return transport;
  };
  return { denials, queueCheck, queueWeight, newTransport };
}
