import { attempt, type OnFailure } from '../timing/timers.ts';

/*
 * Every callback of a subscription is guarded here. The NATS library calls back from the loop that reads the
 * connection. An exception there ends that loop, while the connection stays open: no message arrives any more.
 */

type Callback<Failure, Message> = (error: Failure | null, message: Message) => unknown;

/** The part of a connection that `listen` needs. Any copy of the NATS library has it. */
interface Listening<Failure, Message, Subscription> {
  subscribe(subject: string, options: { queue?: string; callback?: Callback<Failure, Message> }): Subscription;
}

/** Subscribes. An error or rejection of the callback costs one message. */
export function listen<Failure, Message, Subscription>(
  connection: Listening<Failure, Message, Subscription>,
  subject: string,
  { callback, ...options }: { readonly queue?: string; readonly callback: Callback<Failure, Message> },
  onFailure: OnFailure,
): Subscription {
  // Like `attempt`, without a closure for each message.
  const guarded: Callback<Failure, Message> = (error, message) => {
    try {
      const outcome = callback(error, message);
      if (outcome instanceof Promise) outcome.catch(onFailure);
    } catch (thrown) {
      onFailure(thrown);
    }
  };
  return connection.subscribe(subject, { ...options, callback: guarded });
}

/**
 * Subscribes for a caller that waits for the end.
 * @returns `ended`, which resolves after `stop` or when the connection closes. An error of NATS or of `hear` ends the
 * subscription too, and rejects it.
 */
export function listenToEnd<Failure, Message>(
  connection: Listening<Failure, Message, { readonly closed: Promise<unknown>; unsubscribe(): void }>,
  subject: string,
  hear: (message: Message) => void,
): { readonly ended: Promise<unknown>; readonly stop: () => void } {
  const { promise: failed, reject: fail } = Promise.withResolvers();
  const callback: Callback<Failure, Message> = (error, message) => (error === null ? hear(message) : fail(error));
  const subscription = listen(connection, subject, { callback }, fail);
  const stop = () => subscription.unsubscribe();
  return { ended: Promise.race([failed, subscription.closed]).finally(stop), stop };
}

/** Members that the types of the NATS library lack: its own subscriptions for replies. */
interface Asking {
  readonly protocol?: {
    readonly subscriptions?: {
      readonly sidCounter: number;
      /** Returns the subscription that requests share. */
      getMux?(): OwnSubscription | null;
      get?(sid: number): OwnSubscription | undefined;
    };
  };
}

interface OwnSubscription {
  callback?: Callback<Error, unknown>;
  /** The subject of a request with its own subscription. */
  readonly requestSubject?: string;
  /** The number of messages it accepts. An unreadable one can be the last. */
  readonly max?: number;
  unsubscribe?(): void;
}

/**
 * Sends a request. The library receives replies with a callback of its own, which throws for headers that it cannot
 * read. With this function, such a reply is ignored, or fails the request if that accepts one reply only.
 * @param request calls `request` or `requestMany` of the connection.
 */
export function ask<Reply>(connection: object, request: () => Reply, onFailure: OnFailure = () => undefined): Reply {
  const reply = request();
  guardOwn((connection as Asking).protocol?.subscriptions?.getMux?.(), onFailure);
  guardOwn(newestInboxOf(connection), onFailure);
  return reply;
}

/** Returns the newest subscription of a connection, if it is the inbox of one request. */
export function newestInboxOf(connection: object): OwnSubscription | undefined {
  const subscriptions = (connection as Asking).protocol?.subscriptions;
  const newest = subscriptions?.get?.(subscriptions.sidCounter);
  return newest?.requestSubject === undefined ? undefined : newest;
}

/** Each is guarded once. Its callback tells nothing, because another copy of this package may have wrapped it since. */
const guardedSubscriptions = new WeakSet<object>();

function guardOwn(subscription: OwnSubscription | null | undefined, onFailure: OnFailure): void {
  const callback = subscription?.callback;
  if (subscription == null || callback === undefined || guardedSubscriptions.has(subscription)) return;
  subscription.callback = (error, message) =>
    attempt(
      () => callback(error, message),
      (failure) => {
        onFailure(failure);
        if (subscription.max !== undefined) attempt(() => callback(failure as Error, message), onFailure);
      },
    );
  guardedSubscriptions.add(subscription);
}
