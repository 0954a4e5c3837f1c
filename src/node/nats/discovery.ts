import type { NatsConnection } from 'nats';
import { subjectsOf } from '../../common/contract/subjects.ts';
import { listenToEnd } from '../../common/nats-libraries/guarded-callbacks.ts';
import type { Presence } from '../../common/ports.ts';
import { after } from '../../common/timing/timers.ts';
import type { MemberId } from '../../protocol/ballot.ts';
import type { Replica } from '../../protocol/epochs.ts';
import { PeerCodec } from './peer-codec.ts';

/** The time after which a silent member counts as down. Members announce themselves every second. */
const LISTEN_MS = 3_500;

/** A serving member, as it announces itself on its prefix. */
export interface Announced extends Replica {
  readonly prefix: string;
  readonly cluster: string;
  readonly epoch: number;
  /** The members of that epoch. */
  readonly members: readonly MemberId[];
}

/**
 * Listens to the announcements of members, until each member of the latest epoch has sent one, or time is up. Sends
 * nothing. This is how the user of a member finds the members, because it may not ask them.
 * @throws the error of NATS if it does not permit this either.
 */
export async function listenForMembers(connection: NatsConnection, prefix: string): Promise<Announced[]> {
  const codec = new PeerCodec();
  const heard = new Map<string, Announced>();
  const { ended, stop } = listenToEnd(connection, subjectsOf(prefix).presenceOf('*'), ({ data }) => {
    const presence = presenceIn(codec, data);
    if (presence?.stage !== 'serving') return;
    const { cluster, member, storeId, epoch } = presence.sender;
    heard.set(storeId, { prefix, cluster, member, storeId, epoch, members: presence.heartbeat.members });
    if (hasEveryone([...heard.values()])) stop();
  });
  await ended.finally(after(LISTEN_MS, stop, () => undefined));
  return [...heard.values()];
}

function hasEveryone(heard: readonly Announced[]): boolean {
  const latest = Math.max(...heard.map(({ epoch }) => epoch));
  const voters = heard.filter(({ epoch }) => epoch === latest);
  return voters.every(({ members }) => members.every((id) => voters.some(({ member }) => member === id)));
}

/** Decodes a presence. Returns undefined for any other message, and for other versions. */
function presenceIn(codec: PeerCodec, data: Uint8Array): Presence | undefined {
  try {
    const message = codec.decode(data);
    return message.type === 'presence' ? message : undefined;
  } catch {
    return undefined;
  }
}
