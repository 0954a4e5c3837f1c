import { once } from 'node:events';
import { type AddressInfo, createConnection, createServer, type Socket } from 'node:net';
import { FAIR, Pipe, type Weather } from './pipe.ts';
import { undo } from './undo.ts';

interface Circuit {
  readonly sockets: readonly [near: Socket, far: Socket];
  readonly pipes: readonly [up: Pipe, down: Pipe];
}

/** Opens a wire to a port on loopback. It closes after the test, or with `owner`. */
export async function openWire(targetPort: number, owner = undo): Promise<Wire> {
  const wire = new Wire(targetPort);
  await wire.open();
  owner.add(() => wire.close());
  return wire;
}

/** A TCP proxy that fails as networks do. `up` is the direction from its clients to the target. */
export class Wire {
  readonly #targetPort: number;
  readonly #circuits = new Set<Circuit>();
  readonly #server = createServer({ pauseOnConnect: true, noDelay: true }, (near) => this.carry(near));
  #isCut = false;
  #weather: readonly [up: Weather, down: Weather] = [FAIR, FAIR];
  #connections = 0;

  constructor(targetPort: number) {
    this.#targetPort = targetPort;
  }

  get port(): number {
    return (this.#server.address() as AddressInfo).port;
  }

  get url(): string {
    return `nats://127.0.0.1:${this.port}`;
  }

  /** The number of connections that clients have made so far. */
  get connections(): number {
    return this.#connections;
  }

  async open(): Promise<void> {
    await once(this.#server.listen(0, '127.0.0.1'), 'listening');
  }

  /** Sets the weather of both directions, or of each. Connections stay up. */
  set(up: Partial<Weather>, down = up): void {
    this.#weather = [
      { ...FAIR, ...up },
      { ...FAIR, ...down },
    ];
    this.#apply();
  }

  /** Falls silent: accepts connections, carries nothing, and closes nothing. */
  hold(): void {
    this.set({ held: true });
  }

  /** Breaks every connection, and loses what was under way. */
  reset(): void {
    for (const { sockets } of this.#circuits) for (const socket of sockets) socket.destroy();
  }

  /** Breaks every connection, and refuses new ones. */
  cut(): void {
    this.#isCut = true;
    this.reset();
  }

  /** Ends all faults. What was held arrives now. */
  heal(): void {
    this.#isCut = false;
    this.set(FAIR);
  }

  async close(): Promise<void> {
    this.cut();
    await new Promise((resolve) => this.#server.close(resolve));
  }

  /** Carries a paused connection to the target. Others than the wire itself may have accepted it. */
  carry(near: Socket): void {
    this.#connections += 1;
    if (this.#isCut) {
      near.destroy();
      return;
    }
    const far = createConnection({ host: '127.0.0.1', port: this.#targetPort, noDelay: true });
    const circuit: Circuit = { sockets: [near, far], pipes: [new Pipe(near, far), new Pipe(far, near)] };
    this.#circuits.add(circuit);
    for (const socket of circuit.sockets) {
      // An error closes the socket, and its pipe passes that on.
      socket.on('error', () => undefined);
      socket.once('close', () => {
        if (near.destroyed && far.destroyed) this.#circuits.delete(circuit);
      });
    }
    this.#apply();
  }

  #apply(): void {
    const [up, down] = this.#weather;
    for (const { pipes } of this.#circuits) {
      pipes[0].set(up);
      pipes[1].set(down);
    }
  }
}
