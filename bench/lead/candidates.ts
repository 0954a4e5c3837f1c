import { join } from 'node:path';
import { type Child, startChild } from '../../test/faults/torture/children.ts';
import { type Site, until } from '../harness/site.ts';

export interface Role {
  readonly system: 'stele' | 'etcd';
  /** `host:port` of each server. A candidate of stele connects to the first. */
  readonly servers: readonly string[];
  readonly electionName: string;
  readonly leaseMs: number;
}

export interface Event {
  readonly type: 'ready' | 'began' | 'ended';
  readonly atMs: number;
}

/** Reads a clock that all processes of a machine share. */
export const nowMs = () => Number(process.hrtime.bigint()) / 1e6;

/** A process of `candidate.ts`. */
export class Candidate {
  readonly events: Event[] = [];
  readonly #site: Site;
  readonly #child: Child;
  readonly #ended = new AbortController();

  /** Starts a process, and lets it campaign. */
  static async start(site: Site, role: Role): Promise<Candidate> {
    const candidate = new Candidate(site, role);
    await candidate.timeOf('ready', 0);
    candidate.order('campaign');
    return candidate;
  }

  private constructor(site: Site, role: Role) {
    const args = ['--import', 'tsx', join(import.meta.dirname, 'candidate.ts'), JSON.stringify(role)];
    this.#site = site;
    this.#child = startChild(process.execPath, args, {
      stdio: ['ignore', 'inherit', 'inherit', 'ipc'],
      detached: true,
    });
    this.#child.process.on('message', (event) => this.events.push(event as Event));
    void this.#child.exit.then((exit) => this.#ended.abort(new Error(`A candidate has ended (${exit}).`)));
    site.undo.add(() => this.signal('SIGKILL'));
  }

  order(order: 'campaign' | 'resign'): void {
    this.#child.process.send(order);
  }

  signal(signal: 'SIGKILL' | 'SIGSTOP'): void {
    this.#child.process.kill(signal);
  }

  /** Waits for the first event of a type after a time, and returns its time. */
  timeOf(type: Event['type'], afterMs: number): Promise<number> {
    const find = async () => this.events.find((event) => event.type === type && event.atMs > afterMs)?.atMs;
    return until(
      `a candidate that reports "${type}"`,
      AbortSignal.any([this.#site.signal, this.#ended.signal]),
      find,
      180_000,
    );
  }
}
