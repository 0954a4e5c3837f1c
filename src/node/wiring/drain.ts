import { ServiceStoppedError } from '../../common/contract/errors.ts';
import { within } from '../../common/timing/timers.ts';
import type { WiredService } from './service.ts';
import { END_MS, type Wiring } from './wiring.ts';

/**
 * Hands the writes over, finishes the requests that the service has taken, and drains the member. Published writes wait
 * in the service, and a draining member would refuse them. So the two steps share `drainTimeoutMs`.
 */
export async function drain(
  { member, settings, clock }: Wiring,
  service: WiredService,
  isConnected: () => boolean,
): Promise<void> {
  await member.handOverWrites();
  const endMs = clock.now() + settings.drainTimeoutMs;
  const leftMs = () => Math.max(0, endMs - clock.now());
  const stopped = Promise.race([service.stop(), member.done]);
  await within(stopped, END_MS);
  // Without NATS the service cannot finish stopping, even if it has nothing left to do.
  if (isConnected() || member.status().pending > 0) await within(stopped, leftMs());
  await within(member.drain(), leftMs() + END_MS);
  // A draining member ends without an error.
  if (member.state === 'draining') member.current.abort(new ServiceStoppedError('The time for the drain is up.'));
}
