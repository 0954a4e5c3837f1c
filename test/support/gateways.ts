import { once } from 'node:events';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { CAN_FIND_DIALER, dialerOf } from './dialer.ts';
import { freePort } from './host.ts';
import type { Undo } from './undo.ts';
import { Wire } from './wire.ts';

export const REGIONS = ['east', 'west', 'north'] as const;
export type Region = (typeof REGIONS)[number];

/** The region of each server of `deploy/nats/regions`. */
export const SHIPPED_LAYOUT: readonly Region[] = ['east', 'east', 'east', 'west', 'north'];

/** The way from one region's servers to one server of another region. */
interface Line {
  readonly from: Region;
  readonly to: Region;
  readonly wire: Wire;
}

/**
 * The links between regions of NATS servers. All that passes between two regions goes through their wires.
 *
 * Servers tell each other every address of a gateway that they know. With an address for each link, a server would
 * learn those of the third region, and dial them when its own link fails. So each server has one address for all
 * others, and the process that dials it determines the wire.
 */
export class Gateways {
  /** The region of each server. */
  readonly layout: readonly Region[];
  /** The port on which each server listens, and the one that the others dial. */
  readonly #ports: { readonly own: number; readonly dialed: number }[] = [];
  readonly #lines: Line[] = [];
  /** The latest process of each server. */
  readonly #pids: number[];
  readonly #delayMs: number;

  private constructor(layout: readonly Region[], delayMs: number) {
    this.layout = layout;
    this.#pids = layout.map(() => 0);
    this.#delayMs = delayMs;
  }

  /** @param delayMs the delay of a healthy link, in each direction. */
  static async open(layout: readonly Region[], delayMs: number, owner: Undo): Promise<Gateways> {
    if (!CAN_FIND_DIALER) throw new Error('Links between regions need Linux, to tell which server dials.');
    const gateways = new Gateways(layout, delayMs);
    for (const region of layout) await gateways.#addServer(region, owner);
    gateways.heal();
    return gateways;
  }

  /** Lets the process of a server reach other regions. Call it after each start. */
  admit(server: number, pid: number): void {
    this.#pids[server] = pid;
  }

  /** Returns the indexes of a region's servers. */
  serversIn(region: Region): number[] {
    return this.layout.flatMap((one, index) => (one === region ? index : []));
  }

  /** Returns the wires between a region and another one, or both others. */
  between(one: Region, other?: Region): Wire[] {
    return this.#lines
      .filter(({ from, to }) => [one, other ?? one].every((region) => region === from || region === to))
      .map(({ wire }) => wire);
  }

  /** Ends the faults of some wires, or of all. */
  heal(wires = this.#lines.map(({ wire }) => wire)): void {
    for (const wire of wires) {
      wire.heal();
      wire.set({ delayMs: this.#delayMs });
    }
  }

  /** Returns the lines of a server's block `gateway` that give its addresses. It never advertises its own port. */
  listenerOf(server: number): string {
    const { own, dialed } = this.#ports[server] ?? {};
    return `listen: "127.0.0.1:${own}"\nadvertise: "127.0.0.1:${dialed}"`;
  }

  /** Returns the URLs of a region's servers, as a list in a configuration. */
  urlsOf(region: Region, scheme = 'nats'): string {
    const urls = this.serversIn(region).map((server) => `${scheme}://127.0.0.1:${this.#ports[server]?.dialed}`);
    return JSON.stringify(urls);
  }

  /** Returns a server's whole block `gateway`, without TLS. */
  configOf(server: number): string {
    const remotes = REGIONS.map((region) => `{ name: ${region}, urls: ${this.urlsOf(region)} }`);
    return `gateway {\nname: ${this.layout[server]}\n${this.listenerOf(server)}\ngateways: [${remotes.join()}]\n}\n`;
  }

  async #addServer(to: Region, owner: Undo): Promise<void> {
    const own = await freePort();
    const lines = REGIONS.filter((from) => from !== to).map((from) => ({ from, to, wire: new Wire(own) }));
    const entrance = createServer({ pauseOnConnect: true, noDelay: true }, (near) => void this.#route(near, lines));
    await once(entrance.listen(0, '127.0.0.1'), 'listening');
    owner.add(() => {
      entrance.close();
      for (const { wire } of lines) wire.cut();
    });
    this.#lines.push(...lines);
    this.#ports.push({ own, dialed: (entrance.address() as AddressInfo).port });
  }

  /** Gives a connection to the wire of its dialer's region. A server that is turned away dials again. */
  async #route(near: Socket, lines: readonly Line[]): Promise<void> {
    near.on('error', () => undefined);
    const pid = await dialerOf(near, this.#pids);
    const region = this.layout[this.#pids.indexOf(pid ?? -1)];
    const line = lines.find(({ from }) => from === region);
    if (line === undefined || near.destroyed) near.destroy();
    else line.wire.carry(near);
  }
}
