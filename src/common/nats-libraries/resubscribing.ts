interface OwnSubscription {
  isDraining(): boolean;
}

/** Members that the types of the NATS libraries lack. */
interface Internals {
  readonly protocol?: {
    readonly subscriptions?: { all?(): readonly OwnSubscription[] };
    _subunsub?(subscription: OwnSubscription): unknown;
  };
}

/**
 * Returns a function that sends one or all subscriptions of a connection again, as a reconnect does. A server at its
 * limit does not say which one it has refused, and ignores those that it has. Undefined if a wrapper hides the library's
 * internals.
 */
export function resubscriberOf(connection: object): ((only?: OwnSubscription) => void) | undefined {
  const { protocol } = connection as Internals;
  if (protocol?._subunsub === undefined || protocol.subscriptions?.all === undefined) return undefined;
  return (only) => {
    for (const subscription of only ? [only] : (protocol.subscriptions?.all?.() ?? [])) {
      if (!subscription.isDraining()) protocol._subunsub?.(subscription);
    }
  };
}
