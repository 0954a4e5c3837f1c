import type { Clock, Store } from '../../common/ports.ts';
import { DiskSpeed } from './disk-speed.ts';

/** Saves queue behind saves, and lists behind lists, which says nothing about the disk. */
type Kind = 'save' | 'list' | 'other';

/** Times the calls of a store that wait for its disk. A read can hang while nothing is being saved. */
export class DiskWatch {
  readonly speed: DiskSpeed;
  readonly #clock: Pick<Clock, 'now'>;
  /** The calls without an answer. */
  readonly #calls = new Set<{ sinceMs: number; readonly kind: Kind }>();

  constructor(clock: Pick<Clock, 'now'>, speed = new DiskSpeed()) {
    this.speed = speed;
    this.#clock = clock;
  }

  /** The longest that a call has waited without progress; 0 if none waits. */
  get waitingMs(): number {
    const nowMs = this.#clock.now();
    return [...this.#calls].reduce((longestMs, { sinceMs }) => Math.max(longestMs, nowMs - sinceMs), 0);
  }

  /** Whether registers or the notes about peers are being saved. */
  get isSaving(): boolean {
    return [...this.#calls].some(({ kind }) => kind === 'save');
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
      seemsDecided: (name) => store.seemsDecided?.(name) === true,
      find: (names) => store.find(names),
      markDecided: (names) => store.markDecided(names),
      noteFollowed: (member, followed) => store.noteFollowed(member, followed),
      notePeerCommits: (member, commits) => store.notePeerCommits(member, commits),
      // These two can take long on a healthy disk, and the member takes no requests meanwhile.
      listUndecided: () => store.listUndecided(),
      close: () => store.close(),
      load: (names) => this.#timeInParts((onProgress) => store.load(names, onProgress)),
      loadForCopy: (names) => this.#timeInParts((onProgress) => store.loadForCopy(names, onProgress)),
      savedAfter: (commit, last) => this.#time(store.savedAfter(commit, last)),
      namesAfter: (range) => this.#time(store.namesAfter(range), 'list'),
      save: (changes) => this.#time(store.save(changes), 'save'),
      savePeer: (member, record) => this.#time(store.savePeer(member, record)),
      flushPeers: () => this.#time(store.flushPeers(), 'save'),
      enrol: () => this.#time(store.enrol()),
      seal: () => this.#time(store.seal()),
      enter: (epoch) => this.#time(store.enter(epoch)),
    };
  }

  #time<Result>(answer: Promise<Result>, kind: Kind = 'other'): Promise<Result> {
    return this.#timeInParts(() => answer, kind);
  }

  /** Times a call from its last progress. Loading many registers can take seconds on a disk that answers all the time. */
  #timeInParts<Result>(begin: (onProgress: () => void) => Promise<Result>, kind: Kind = 'other'): Promise<Result> {
    const call = { sinceMs: this.#clock.now(), kind };
    const answer = begin(() => {
      call.sinceMs = this.#clock.now();
    });
    const end = () => {
      this.#calls.delete(call);
      if (kind !== 'other') for (const next of this.#calls) if (next.kind === kind) next.sinceMs = this.#clock.now();
    };
    this.#calls.add(call);
    answer.then(end, end);
    return answer;
  }
}
