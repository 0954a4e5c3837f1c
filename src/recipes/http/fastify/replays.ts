import { pairsOf } from '../node/response.ts';
import { type Answer, cookieNameOf, cookiesIn } from '../responses.ts';
import { describesBody, payloadOf, type Reply, setHead } from './reply.ts';

/**
 * Corrects a replay once the earlier `onSend` hooks have run: a stored cookie gives way to a fresh one of its name.
 *
 * A response without a `form` may have been stored after those hooks. Its body must not be changed twice. Its cookies
 * may hold the session of another user, so they also give way to those that the client already has.
 * @param cookieHeader the header `Cookie` of the request.
 * @returns the payload to send, or undefined to leave it as it is.
 */
export function finishReplay(reply: Reply, replay: Answer, cookieHeader = ''): unknown {
  const isOld = replay.form === undefined;
  const headers = pairsOf(reply.getHeaders());
  const stored = (replay.storedCookies ?? []).flatMap((cookie) => {
    const index = headers.findIndex(([name, value]) => name === 'set-cookie' && value === cookie);
    return index === -1 ? [] : headers.splice(index, 1);
  });
  const taken = [...cookiesIn(headers), ...(isOld ? cookieHeader.split(';') : [])].map(cookieNameOf);
  const all = [...stored.filter(([, cookie]) => !taken.includes(cookieNameOf(cookie))), ...headers];
  const restored = () => [...all.filter((one) => !describesBody(one)), ...replay.headers.filter(describesBody)];
  setHead(reply, reply.statusCode, isOld ? restored() : all);
  const location = isOld && replay.headers.find(([name]) => name === 'location');
  if (location) reply.header(...location);
  return isOld ? payloadOf(replay) : undefined;
}
