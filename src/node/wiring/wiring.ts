import type { NatsConnection } from 'nats';
import type { Clock, Store } from '../../common/ports.ts';
import type { Settings } from '../../common/settings.ts';
import { within } from '../../common/timing/timers.ts';
import type { Epochs } from '../epochs.ts';

/** How long to wait for a part that stops at once, unless NATS is away. */
export const END_MS = 450;

/** The functions that stop the parts started so far. They all run when the member ends or fails to start. */
export type Endings = (() => unknown)[];

/** The objects that all parts around a member share. */
export interface Wiring {
  readonly member: Epochs;
  readonly nats: { readonly connection: NatsConnection; readonly prefix: string };
  readonly store: Store;
  readonly clock: Clock;
  readonly settings: Settings;
  readonly isObserver: boolean;
  readonly endings: Endings;
  /** Reports an error that the member survives. */
  readonly onFailure: (error: unknown) => void;
  /** Stops the member, because it threw halfway through a step. */
  readonly onBroken: (error: unknown) => void;
}

export async function endAll(endings: Endings): Promise<void> {
  await within(Promise.allSettled(endings.map(async (end) => await end())), END_MS);
}
