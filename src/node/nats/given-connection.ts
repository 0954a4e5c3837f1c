/**
 * The part of a NATS connection that a member uses. Connections of `nats` 2 and of `@nats-io/nats-core` 3 both have
 * it.
 */
export interface GivenConnection {
  readonly info?: { readonly headers?: boolean; readonly max_payload: number } | undefined;
  /** Only `nats` 2 has it. */
  readonly services?: unknown;
  publish(subject: string, payload?: Uint8Array | string): void;
  subscribe(subject: string): { unsubscribe(): void };
  request(subject: string, payload?: Uint8Array | string): Promise<{ readonly data: Uint8Array }>;
  flush(): Promise<void>;
  status(): AsyncIterable<{ readonly type: string }>;
  closed(): Promise<unknown>;
  isClosed(): boolean;
  isDraining(): boolean;
}
