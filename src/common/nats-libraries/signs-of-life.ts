/*
 * Decides what shows that a connection works, from two looks at it. These do:
 *
 * - A pong or a message that the library has parsed, or a part of a large message that it has taken from the socket.
 * - Progress of data that the system had refused to take. It makes room only as the server reads, and behind a long
 *   backlog even a ping waits.
 *
 * Data that the system takes at once shows nothing, and neither does a backlog that begins. Nor do bytes that nobody
 * parses: the library stops reading for good if a callback of any subscription throws, while its socket goes on receiving.
 */

/** Members that the types of the library lack. */
interface WithProtocol {
  readonly protocol?: { readonly connected?: boolean; readonly transport?: LibraryTransport };
}

/** An attempt of the library to reach a server, and the resulting connection. */
export interface LibraryTransport {
  /** Whether it has ended. The library is notified once, when this becomes true. */
  done: boolean;
  /** The chunks that wait for the parser. It takes them in the turn of the event loop in which they arrive. */
  readonly yields?: readonly Uint8Array[];
  /** A socket of Node for TCP and TLS, or a WebSocket. Undefined until it is connected. */
  readonly socket?: Partial<Socket> | undefined;
}

interface Socket {
  readonly bytesRead: number;
  readonly _handle: Handle | null;
  destroy(): void;
}

/** The handle that Node uses for its own socket timeouts. */
interface Handle {
  /** The handle of TCP, below that of TLS. */
  readonly _parent?: Handle;
  /** The bytes that Node has offered to the system, and those of them that the system has not taken. */
  readonly bytesWritten?: number;
  readonly writeQueueSize?: number;
}

/** The counts of a connection, through all its reconnects. Bytes are those of the payloads. */
export interface Traffic {
  readonly inBytes: number;
  readonly outBytes?: number;
  readonly outMsgs?: number;
}

/** An estimate of what a message has besides its payload. */
const ENVELOPE_BYTES = 64;

/** The state of a connection at one moment. */
export interface Look {
  /** Changes with all that arrives. */
  readonly received: string;
  /** The oldest chunk that the library has not parsed. */
  readonly unparsed: Uint8Array | undefined;
  readonly takenBytes: number;
  readonly hasBacklog: boolean;
  /** All that the library has been given to send. */
  readonly sentBytes: number;
}

export function transportOf(connection: object): LibraryTransport | undefined {
  return (connection as WithProtocol).protocol?.transport;
}

/** @param pongs the number of pings that were answered. */
export function lookAt(connection: { stats?(): Traffic }, pongs: number): Look {
  const { connected, transport } = (connection as WithProtocol).protocol ?? {};
  const { bytesRead, _handle: handle } = transport?.socket ?? {};
  const { bytesWritten = 0, writeQueueSize = 0 } = handle?._parent ?? handle ?? {};
  const { inBytes, outBytes = 0, outMsgs = 0 } = connection.stats?.() ?? {};
  return {
    received: [pongs, inBytes, bytesRead].join(),
    // During a handshake, the greeting of the server waits there.
    unparsed: connected ? transport?.yields?.[0] : undefined,
    takenBytes: bytesWritten - writeQueueSize,
    hasBacklog: writeQueueSize > 0,
    sentBytes: outBytes + outMsgs * ENVELOPE_BYTES,
  };
}

export function showsLife(last: Look | undefined, now: Look): boolean {
  if (now.unparsed !== undefined) return false;
  return now.received !== last?.received || (last.hasBacklog && now.takenBytes !== last.takenBytes);
}

export function hasStoppedReading(last: Look | undefined, now: Look): boolean {
  return now.unparsed !== undefined && now.unparsed === last?.unparsed;
}
