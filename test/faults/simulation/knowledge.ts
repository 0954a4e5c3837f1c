import type { PeerMessage, Received } from '../../../src/common/ports.ts';
import type { Disk } from './disk.ts';
import type { Violation } from './history/history.ts';
import type { Life } from './life.ts';

/** Journals are for anyone, of any epoch. A heartbeat and a welcome are thought about first. */
const NOT_NOTED: ReadonlySet<PeerMessage['type']> = new Set(['pulled', 'heartbeat', 'welcome'] as const);

/**
 * What each member has been told of how far every other's store is, by messages of processes that it listens to. The checker
 * counts it by itself: a member that drops what it is told has nothing on its disk to be found missing.
 */
export class Knowledge {
  readonly #flag: (violation: Violation) => void;
  /** By who knows and of whom. */
  readonly #commits = new Map<string, number>();
  /** Which session of a peer a member has welcomed last, and so listens to. */
  readonly #welcomed = new Map<string, string>();

  /** The stores of members that have another one than at first. */
  readonly #stores = new Map<string, string>();

  constructor(flag: (violation: Violation) => void) {
    this.#flag = flag;
  }

  /** A member that answers a heartbeat with a welcome has noted the count that came with it. */
  onAnswered(life: Life, to: Life, answer: PeerMessage, asked: Received): void {
    if (answer.type !== 'welcome' || asked.type === 'pull' || !isTold(life, to)) return;
    this.#welcomed.set(key(life.address, to.address), asked.sender.session);
    this.#note(life, to, asked);
  }

  /** A message was handed to a member. */
  onHeard(life: Life, from: Life, message: Received): void {
    if (message.type === 'pull' || NOT_NOTED.has(message.type) || !isTold(life, from)) return;
    if (message.sender.epoch !== life.epoch) return;
    if (this.#welcomed.get(key(life.address, from.address)) === message.sender.session) this.#note(life, from, message);
  }

  /** In a crash a member forgets all that its disk does not hold. */
  onCrash(life: Life, disk: Disk): void {
    if (!life.isGenuine) return;
    for (const [peer, { commits }] of disk.peers) this.#lower(key(life.address, peer), commits);
    for (const peer of disk.members) if (!disk.peers.has(peer)) this.#lower(key(life.address, peer), 0);
  }

  /** A member that leaves in order forgets nothing. */
  onLeave(life: Life, disk: Disk): void {
    if (!life.isGenuine) return;
    for (const peer of disk.members) {
      const commits = this.commitsOf(life.address, peer);
      const kept = disk.peers.get(peer)?.commits ?? 0;
      if (kept >= commits) continue;
      const detail = `${life} was told that ${peer} has ${commits} commits, and left with ${kept} on its disk`;
      this.#flag({ property: 'what is known of a peer outlasts an orderly stop', register: null, detail });
    }
  }

  /** A member forgets those that are no members of its epoch. */
  forgetRemoved(life: Life, { members }: Disk): void {
    const prefix = key(life.address, '');
    for (const id of life.isGenuine ? this.#commits.keys() : []) {
      if (id.startsWith(prefix) && !members.includes(id.slice(prefix.length))) this.#commits.delete(id);
    }
  }

  /** A member has another disk: it remembers nobody, and nobody remembers it. */
  onReplaced(address: string, storeId: string): void {
    this.#stores.set(address, storeId);
    for (const id of this.#commits.keys()) {
      if (id.startsWith(`${address} of `) || id.endsWith(` of ${address}`)) this.#commits.delete(id);
    }
  }

  /** How many commits a member knows another's store to have. */
  commitsOf(member: string, peer: string): number {
    return this.#commits.get(key(member, peer)) ?? 0;
  }

  #note(life: Life, from: Life, { sender }: PeerMessage): void {
    // What its lost disk said may come late.
    if ((this.#stores.get(from.address) ?? sender.storeId) !== sender.storeId) return;
    const id = key(life.address, from.address);
    this.#commits.set(id, Math.max(this.#commits.get(id) ?? 0, sender.commits));
  }

  #lower(id: string, commits: number): void {
    this.#commits.set(id, Math.min(this.#commits.get(id) ?? 0, commits));
  }
}

function isTold(life: Life, from: Life): boolean {
  return (
    life.isAlive && life.isOpen && life.isListening && life.cluster === from.cluster && life.isGenuine && from.isGenuine
  );
}

function key(member: string, peer: string): string {
  return `${member} of ${peer}`;
}
