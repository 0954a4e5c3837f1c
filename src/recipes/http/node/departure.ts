import type { Attempt } from '../attempt.ts';
import { divert } from '../divert.ts';
import { type Layers, OUTSIDE } from '../layers.ts';
import { hasArrived } from './body.ts';
import type { NodeRequest } from './request.ts';
import type { NodeResponse } from './response.ts';

/*
 * Frameworks such as tRPC and Yoga drop a response, or end it without its body, once the connection has closed. So the
 * handler learns of that only when its attempt is over. Earlier middleware learns at once.
 */

type Listener = (...args: unknown[]) => unknown;

interface Emitter {
  emit(event: string, ...args: unknown[]): boolean;
  rawListeners?(event: string): Listener[];
}

type Request = NodeRequest & { socket?: { readonly writable: boolean }; destroy?: Listener };

const CONNECTED = { closed: false, _closed: false, destroyed: false, aborted: false, writable: true, readable: true };

/** Keeps the end of the connection from the code and the listeners that come after the middleware. */
export function hideDeparture(request: Request, response: NodeResponse, attempt: Attempt, layers: Layers): void {
  const { socket, destroy } = request;
  const isHttp1 = request.httpVersionMajor === 1;
  const hasLeft = isClosed(response);
  const postponed: (() => void)[] = [];
  let isOver = false;

  const standIn = (access: string) =>
    access === 'use' && !isOver && layers.current !== OUTSIDE ? CONNECTED : undefined;

  const hide = (object: object | undefined, events: readonly string[], flags: readonly string[]) => {
    const emitter = object as Emitter | undefined;
    if (emitter?.rawListeners === undefined) return;
    const { emit } = emitter;
    const listenersOf = (event: string) => emitter.rawListeners?.(event) ?? [];
    const earlier = events.flatMap(listenersOf);
    const laterOf = (event: string) => listenersOf(event).filter((listener) => !earlier.includes(listener));
    const held = new Map<string, unknown[]>();
    const hold = (event: string, args: unknown[]) => {
      if (held.size === 0) divert(emitter, flags, standIn);
      held.set(event, args);
    };
    if (hasLeft) hold(events.at(-1) ?? 'close', []);
    const filter: Emitter['emit'] = (event, ...args) => {
      if (isOver && events.includes(event) && laterOf(event).length > 0) attempt.noteDeparture();
      if (isOver || !events.includes(event)) return emit.call(emitter, event, ...args);
      hold(event, args);
      for (const listener of listenersOf(event)) if (earlier.includes(listener)) listener.apply(emitter, args);
      return true;
    };
    emitter.emit = filter;
    postponed.push(() => {
      // A socket goes on to serve other requests.
      if (object === socket && emitter.emit === filter) emitter.emit = emit;
      for (const [event, args] of held) {
        if (laterOf(event).length > 0) attempt.noteDeparture();
        for (const listener of laterOf(event)) listener.apply(emitter, args);
      }
    });
  };

  hide(response, ['finish', 'close'], ['closed', '_closed', 'destroyed']);
  if (isHttp1) hide(socket, ['end', 'error', 'close'], ['destroyed', 'writable', 'readable']);
  else hide(request, ['aborted'], ['aborted']);
  // Node destroys the request of a client that has left, and with it a body that the handler has yet to read.
  if (isHttp1 && destroy !== undefined) {
    request.destroy = (...args) => {
      const isEarly = !isOver && socket?.writable === false && hasArrived(request) && !request.readableEnded;
      if (!isEarly) return destroy.apply(request, args);
      postponed.push(() => destroy.apply(request, args));
      return request;
    };
  }
  void attempt.over.then(() => {
    isOver = true;
    for (const step of postponed) step();
  });
}

/** Returns whether a response has emitted `close`. */
export function isClosed(response: NodeResponse & { closed?: boolean; stream?: { destroyed: boolean } }): boolean {
  return (response.stream?.destroyed ?? response.closed) === true;
}
