import { BadInputError } from '../../common/contract/errors.ts';
import type { Message } from '../connection.ts';
import { DURATION_MS_MAX, type NakOptions } from '../options.ts';
import type { Decided, KeptDecision } from '../outcomes.ts';
import { placeOf } from './consumers.ts';
import type { Feed } from './feed.ts';

/** How a loop acknowledges. */
export interface AckMode {
  readonly ack: 'auto' | 'manual';
  readonly isDurable: boolean;
}

/** Builds the item of a loop, with the means to settle its message. */
export function keptDecisionOf(decided: Decided, message: Message, feed: Feed, mode: AckMode): KeptDecision {
  const { sequence, times } = placeOf(message);
  let said: 'ack' | 'nak' | undefined;
  const ack = () => {
    said ??= 'ack';
    if (said === 'ack') feed.ack(message);
  };
  const nak = (options?: NakOptions) => {
    const delayMs = delayIn(options);
    if (!mode.isDurable) throw new BadInputError('nak() needs the option durable: without it no decision comes again.');
    if (said !== undefined) return;
    if (mode.ack === 'auto' && feed.wasPassed(message)) throw tooLate(decided.name);
    said = 'nak';
    feed.nak(message, delayMs);
  };
  // Programs that do not use these may compare or clone their decisions.
  return Object.defineProperties(
    { ...decided, sequence },
    { ack: { value: ack, enumerable: mode.ack === 'manual' }, nak: { value: nak }, deliveries: { value: () => times } },
  ) as KeptDecision;
}

function delayIn(options: NakOptions | undefined): number {
  const delayMs = typeof options === 'number' ? Number.NaN : (options?.delayMs ?? 0);
  if (Number.isInteger(delayMs) && delayMs >= 0 && delayMs <= DURATION_MS_MAX) return delayMs;
  throw new BadInputError(
    `nak() takes { delayMs }, a whole number of milliseconds from 0 to ${DURATION_MS_MAX}. Nothing was sent.`,
  );
}

function tooLate(name: string): BadInputError {
  return new BadInputError(
    `The decision of ${name} was acknowledged when the loop asked for the next one, so nak() comes too late. Use the option ack: 'manual'.`,
  );
}
