import type { Clock, Store } from '../ports.ts';
import { DiskSpeed } from './disk-speed.ts';

/** Times the calls of a store that wait for its disk. A read can hang while nothing is being saved. */
export class DiskWatch {
  readonly speed = new DiskSpeed();
  readonly #clock: Pick<Clock, 'now'>;
  /** The calls without an answer. */
  readonly #calls = new Set<{ sinceMs: number; readonly takesTurns: boolean }>();

  constructor(clock: Pick<Clock, 'now'>) {
    this.#clock = clock;
  }

  /** How long the oldest call has waited; 0 if none does. */
  get waitingMs(): number {
    const nowMs = this.#clock.now();
    return [...this.#calls].reduce((longestMs, { sinceMs }) => Math.max(longestMs, nowMs - sinceMs), 0);
  }

  /** Returns a view of a store whose calls are timed. */
  watch(store: Store): Store {
    return {
      get identity() {
        return store.identity;
      },
      get commits() {
        return store.commits;
      },
      get registers() {
        return store.registers;
      },
      get retired() {
        return store.retired;
      },
      get erasure() {
        return store.erasure;
      },
      get damage() {
        return store.damage;
      },
      get peers() {
        return store.peers;
      },
      get enrolled() {
        return store.enrolled;
      },
      get isSealed() {
        return store.isSealed;
      },
      get followed() {
        return store.followed;
      },
      recall: (name) => store.recall(name),
      find: (names) => store.find(names),
      markDecided: (names) => store.markDecided(names),
      noteFollowed: (member, followed) => store.noteFollowed(member, followed),
      notePeerCommits: (member, commits) => store.notePeerCommits(member, commits),
      // These two can take long on a healthy disk, and the member takes no requests meanwhile.
      listUndecided: () => store.listUndecided(),
      close: () => store.close(),
      load: (names) => this.#time(store.load(names)),
      loadForCopy: (names) => this.#time(store.loadForCopy(names)),
      savedAfter: (commit, last) => this.#time(store.savedAfter(commit, last)),
      namesAfter: (range) => this.#time(store.namesAfter(range), true),
      save: (changes) => this.#time(store.save(changes)),
      savePeer: (member, record) => this.#time(store.savePeer(member, record)),
      flushPeers: () => this.#time(store.flushPeers()),
      enrol: () => this.#time(store.enrol()),
      seal: () => this.#time(store.seal()),
      enter: (epoch) => this.#time(store.enter(epoch)),
    };
  }

  /** @param takesTurns whether it queues behind others of its kind, which says nothing about the disk. */
  #time<Result>(answer: Promise<Result>, takesTurns = false): Promise<Result> {
    const call = { sinceMs: this.#clock.now(), takesTurns };
    const end = () => {
      this.#calls.delete(call);
      if (takesTurns) for (const next of this.#calls) if (next.takesTurns) next.sinceMs = this.#clock.now();
    };
    this.#calls.add(call);
    answer.then(end, end);
    return answer;
  }
}
