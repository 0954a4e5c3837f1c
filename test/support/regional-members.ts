import { join } from 'node:path';
import type { NatsConnection } from 'nats';
import { expect, vi } from 'vitest';
import { gatherStatus } from '../../src/cli/admin/cluster/gather.ts';
import { exitOf, type MemberProcess, startMember } from './cluster.ts';
import { MAIN } from './command.ts';
import { REGIONS, type Region } from './gateways.ts';
import { freePort } from './host.ts';
import type { Undo } from './undo.ts';

/** The member of each region. */
export const MEMBER_IN = { east: 'n1', west: 'n2', north: 'n3' } as const;

/** What a member does with writes. */
export type Part = 'in charge' | 'regional' | 'none';

export interface RegionalMembersOptions {
  /** Has a store for each member, under its name. */
  readonly directory: string;
  /** Returns the URL of a region's servers, and more flags for its member. */
  readonly accessOf: (region: Region) => readonly [url: string, ...flags: string[]];
  readonly owner: Undo;
}

/** A member process in each region. */
export class RegionalMembers {
  readonly #options: RegionalMembersOptions;
  readonly #running = new Map<Region, { process: MemberProcess; httpPort: number }>();

  constructor(options: RegionalMembersOptions) {
    this.#options = options;
  }

  /** Starts a region's member, with this release or the command line of another one. */
  async start(region: Region, main = MAIN): Promise<void> {
    const { directory, accessOf, owner } = this.#options;
    const [id, [url, ...flags], httpPort] = [MEMBER_IN[region], accessOf(region), await freePort()];
    const process = startMember(id, join(directory, id), url, [...flags, '--http', `127.0.0.1:${httpPort}`], main);
    owner.add(() => {
      process.signal('SIGKILL');
      return process.exit;
    });
    this.#running.set(region, { process, httpPort });
  }

  /** Sends a region's member a signal, and returns its exit code. */
  async end(region: Region, signal: 'SIGTERM' | 'SIGKILL'): Promise<unknown> {
    const { process } = this.#in(region);
    process.signal(signal);
    return await exitOf(process);
  }

  log(region: Region): string {
    return this.#in(region).process.log();
  }

  async metrics(region: Region): Promise<string> {
    return await (await fetch(`http://127.0.0.1:${this.#in(region).httpPort}/metrics`)).text();
  }

  /** Adds up the samples of a member's metrics that match. */
  async count(region: Region, samples: RegExp): Promise<number> {
    const lines = (await this.metrics(region)).split('\n').filter((line) => samples.test(line));
    return lines.reduce((sum, line) => sum + Number(line.split(' ').at(-1)), 0);
  }

  /** Does something, and returns the regions whose members answered writes meanwhile. */
  async answering(act: () => Promise<unknown>): Promise<Region[]> {
    const counts = () => Promise.all(REGIONS.map((region) => this.count(region, /^stele_requests_total.*op="write"/)));
    const before = await counts();
    await act();
    const after = await counts();
    return REGIONS.filter((_, index) => after[index] !== before[index]);
  }

  #in(region: Region) {
    const running = this.#running.get(region);
    if (running === undefined) throw new Error(`the member in ${region} was never started`);
    return running;
  }
}

/** Waits until exactly these members serve, with these parts. */
export async function untilParts(
  connection: NatsConnection,
  parts: Readonly<Record<string, Part>>,
  inboxPrefix?: string,
): Promise<void> {
  const look = async () => {
    const statuses = await gatherStatus(connection, 2_000, { inboxPrefix });
    const serving = statuses.filter(({ state }) => state === 'serving');
    return Object.fromEntries(
      serving.map(({ member, takesWrites, takesRegionWrites }) => [
        member,
        takesWrites ? 'in charge' : takesRegionWrites ? 'regional' : 'none',
      ]),
    );
  };
  // Hooks cannot use `expect.poll`.
  await vi.waitFor(async () => expect(await look()).toEqual(parts), { timeout: 90_000, interval: 100 });
}
