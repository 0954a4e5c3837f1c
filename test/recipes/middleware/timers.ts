import { AsyncResource } from 'node:async_hooks';

/** The delay that the scenarios give to every timeout. No other timer has it, and no run lasts that long. */
export const TIMEOUT_MS = 7_654_321;

/** The lease of the scenarios. */
export const LEASE_MS = 3_600_000;

/**
 * Collects the timers that are set from now on, so that a story decides when they fire, however busy the machine is.
 * Each fires in its async context.
 */
export function collectTimers() {
  const { setTimeout: original } = globalThis;
  const [timeouts, leases]: [(() => void)[], (() => void)[]] = [[], []];
  globalThis.setTimeout = new Proxy(original, {
    apply(_target, _self, args: Parameters<typeof setTimeout>) {
      const [timer, [callback, delayMs = 0]] = [original(...args), args];
      const endsLease = delayMs > LEASE_MS - 60_000 && delayMs <= LEASE_MS - 2_000;
      const due = delayMs === TIMEOUT_MS ? timeouts : endsLease ? leases : undefined;
      due?.push(() => clearTimeout(timer), AsyncResource.bind(callback));
      return timer;
    },
  });
  const fire = (due: (() => void)[]) => {
    for (const step of due.splice(0)) step();
  };
  return {
    timeOut: () => fire(timeouts),
    /** Fires the timers that a release has set for the last moments of a lease. */
    nearLeaseEnd: () => fire(leases),
    stop() {
      globalThis.setTimeout = original;
    },
  };
}
