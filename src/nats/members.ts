import type { Msg, NatsConnection } from 'nats';
import { CHANGE } from '../contract/epoch.ts';
import { subjectsOf } from '../contract/subjects.ts';
import { listen, type OnFailure } from '../contract/way-in.ts';
import type { MemberId } from '../protocol/ballot.ts';
import type { MembershipChange } from '../protocol/epochs.ts';
import { payloadBytesMaxOf } from './connection.ts';
import { Replies } from './service/reply.ts';

/** The part of a member that changes who the members are. */
export interface Changer {
  change(epoch: number, change: MembershipChange): string | null;
}

/**
 * Handles the requests of operators to change the members.
 * @returns a function that stops it.
 */
export function serveChanges(
  connection: NatsConnection,
  member: MemberId,
  changer: Changer,
  prefix?: string,
  onFailure: OnFailure = () => undefined,
): () => void {
  const subjects = subjectsOf(prefix);
  const replies = new Replies({ payloadBytesMax: () => payloadBytesMaxOf(connection), subjects, onFailure });
  const callback = (error: Error | null, message: Msg) => {
    if (error !== null) return;
    const problem = changeBy(changer, message.string());
    replies.send(message, { payload: Buffer.from(JSON.stringify({ problem })) });
  };
  const subscription = listen(connection, subjects.changeOf(member), { callback }, onFailure);
  return () => subscription.unsubscribe();
}

function changeBy(changer: Changer, request: string): string | null {
  try {
    const { epoch, ...change } = CHANGE.parse(JSON.parse(request));
    return changer.change(epoch, change);
  } catch {
    return 'The request for other members is ill-formed. Nothing was changed. Use "stele members" of the same release.';
  }
}
