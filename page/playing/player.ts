import { computed, signal } from '@preact/signals';
import { type Frame, frameAt } from '../drawing/frame.ts';
import { historyOf } from '../drawing/history.ts';
import type { RecordedEvent } from '../recording.ts';
import type { Source } from '../source.ts';
import { focusAt, type Span, spansOf } from './focus.ts';
import { advanced, firstAfter, momentsOf, Scale } from './pace.ts';

export const SLOWDOWN_MAX = 1_000;
/** How long the end of a write stays before a live picture goes on to the latest one. */
const REST_SCREEN_MS = 1_600;
/** Slow motion may fall so far behind a cluster that it follows. Then it skips to the present. */
const BEHIND_MS_MAX = 12_000;

/** Plays a source: the moment that is shown, how fast it moves, and the register that the picture is about. */
export class Player {
  readonly source: Source;
  readonly #events = signal<readonly RecordedEvent[]>([]);
  /** Rises with every event: a source adds to the same array. */
  readonly #size = signal(0);
  readonly atMs = signal(0);
  readonly isPlaying = signal(true);
  readonly slowdown = signal(SLOWDOWN_MAX);
  /** Whether it goes on to what is new by itself. */
  readonly isFollowing = signal(true);
  /** The register that the reader chose; undefined to look at one write after the other. */
  readonly pinned = signal<string | undefined>(undefined);
  readonly #focus = signal<string | undefined>(undefined);
  #restedMs = 0;

  readonly history = computed(() => {
    this.#size.value;
    return historyOf(this.#events.value);
  });
  readonly moments = computed(() => momentsOf(this.history.value));
  readonly scale = computed(() => new Scale(this.moments.value));
  readonly spans = computed(() => spansOf(this.history.value));
  readonly register = computed(() => this.pinned.value ?? this.#focus.value);
  readonly frame = computed((): Frame => {
    this.#size.value;
    const { header } = this.source;
    return frameAt({ header, events: this.#events.value }, this.atMs.value, this.register.value);
  });

  /** The picture of the moment at which an action would take effect: a running cluster does not wait for slow motion. */
  readonly present = computed((): Frame => {
    const { events, endMs } = this.history.value;
    return this.isLive ? frameAt({ header: this.source.header, events }, endMs) : this.frame.value;
  });
  /** The whole seconds by which the picture is behind a running cluster. */
  readonly secondsBehind = computed(() => {
    return this.isLive ? Math.floor((this.history.value.endMs - this.atMs.value) / 1_000) : 0;
  });
  readonly lostSince = signal<Date | undefined>(undefined);

  constructor(source: Source) {
    this.source = source;
    this.#take();
    source.onMore(() => this.#take());
  }

  get isLive(): boolean {
    return this.source.header.source === 'live';
  }

  /** Moves on by a time on the screen. */
  tick(screenMs: number): void {
    if (!this.isPlaying.value) return;
    const { endMs } = this.history.value;
    const next =
      this.isFollowing.value && this.isLive ? (this.#skipToPresent() ?? this.#nextWrite(screenMs)) : undefined;
    this.#show(next ?? Math.min(endMs, advanced(this.moments.value, this.atMs.value, screenMs, this.slowdown.value)));
    if (!this.isLive && this.atMs.value >= endMs) this.isPlaying.value = false;
  }

  /** Goes to a moment, and stays there for the reader to look. */
  seek(atMs: number): void {
    this.isFollowing.value = false;
    this.isPlaying.value = false;
    this.#show(atMs);
  }

  /** Plays what happened to a register, from a moment on. */
  replay({ register, atMs }: { readonly register: string; readonly atMs: number }): void {
    if (this.pinned.value !== undefined) this.pinned.value = register;
    this.#focus.value = register;
    this.seek(atMs);
    this.isPlaying.value = true;
  }

  /** Goes to the next moment at which something happens, or to the one before. */
  step(by: 1 | -1): void {
    const moments = this.moments.value;
    const at = firstAfter(moments, this.atMs.value);
    const target = by === 1 ? moments[at] : moments[moments[at - 1] === this.atMs.value ? at - 2 : at - 1];
    if (target !== undefined) this.seek(target);
  }

  toggle(): void {
    const isOver = !this.isLive && this.atMs.value >= this.history.value.endMs;
    if (isOver && !this.isPlaying.value) this.#show(this.history.value.startMs);
    this.isPlaying.value = !this.isPlaying.value;
  }

  /** Goes to the present, and follows it. */
  follow(): void {
    this.isFollowing.value = true;
    this.isPlaying.value = true;
    this.#show(this.history.value.endMs);
  }

  slow(by: number): void {
    this.slowdown.value = Math.min(SLOWDOWN_MAX, Math.max(1, this.slowdown.value * by));
  }

  #take(): void {
    const isFirst = this.#size.value === 0;
    this.#events.value = this.source.events;
    this.#size.value = this.source.events.length;
    this.lostSince.value = this.source.lostSince;
    // Whoever opens the page of a cluster wants to see the present, and not what others saw before.
    if (isFirst) this.#show(this.isLive ? this.history.value.endMs : this.history.value.startMs);
  }

  #show(atMs: number): void {
    this.atMs.value = atMs;
    this.#focus.value = focusAt(this.spans.value, atMs, this.#focus.value);
  }

  /** Returns the present if nothing is left to play, or if playing it would take too long. */
  #skipToPresent(): number | undefined {
    const { endMs } = this.history.value;
    const isAllShown = (this.moments.value.at(-1) ?? 0) <= this.atMs.value;
    const isStale = endMs - this.atMs.value > BEHIND_MS_MAX || this.lostSince.value !== undefined;
    return isAllShown || isStale ? endMs : undefined;
  }

  /** A cluster writes faster than anyone can watch. Once a write has been shown, the latest is next. */
  #nextWrite(screenMs: number): number | undefined {
    const isOver = ({ register, toMs }: Span) => register === this.register.value && toMs <= this.atMs.value;
    const spans = this.spans.value;
    const later = spans.filter(({ fromMs, register }) => fromMs > this.atMs.value && this.#mayShow(register));
    if (later.length === 0 || !spans.some(isOver)) {
      this.#restedMs = 0;
      return undefined;
    }
    this.#restedMs += screenMs;
    if (this.#restedMs < REST_SCREEN_MS) return this.atMs.value;
    this.#restedMs = 0;
    return later.at(-1)?.fromMs;
  }

  #mayShow(register: string): boolean {
    return this.pinned.value === undefined || this.pinned.value === register;
  }
}
