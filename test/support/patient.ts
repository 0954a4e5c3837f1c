/**
 * Options for a client whose test is not about time. By default a client repeats a request after a second, so on a busy
 * machine the service would see it twice, and a refusal would become an unknown outcome.
 */
export const PATIENT = { timeoutMs: 60_000, tryTimeoutMs: 30_000 } as const;
