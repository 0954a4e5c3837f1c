import { NO_EPOCH } from '../../protocol/epochs.ts';
import { type KeptMark, stepOf } from '../../protocol/marks.ts';
import type { Retirement } from '../../protocol/retirement.ts';
import type { MemberContext } from '../roles/context.ts';
import { batchBytesMaxOf } from '../roles/message-limits.ts';
import type { RuleLog } from './rule-log.ts';

/** The pause between two looks at the marks. */
const LOOK_MS = 250;
/** How long this member extrapolates the members' agreed time before it asks for it again. */
const TRUST_MS = 10_000;
/** Any member makes a move that is this late, because the one that takes the writes may be too slow. */
const OVERDUE_MS = 5_000;
/** An upper bound for the bytes of one move in an entry, besides its name. */
const AROUND_BYTES = 64;

/**
 * Moves the time marks of the names that have a `keep`, if this member takes the writes or a move is overdue. Every member
 * notes since when it has seen each mark where it is, because that limits the next move: see `movedMark`.
 */
export class MarkMover {
  readonly #context: MemberContext;
  readonly #log: RuleLog;
  readonly #leadership: { readonly takesWrites: boolean };
  readonly #seen = new Map<string, { readonly beforeMs: number; readonly sinceMs: number }>();
  /** When the members were last asked, by the monotonic clock, and how far their time was ahead of that clock. */
  #asked = { atMs: Number.NEGATIVE_INFINITY, aheadMs: 0 };
  #isRunning = false;

  constructor(context: MemberContext, log: RuleLog, leadership: { readonly takesWrites: boolean }) {
    this.#context = context;
    this.#log = log;
    this.#leadership = leadership;
  }

  /** Starts to look at the marks, if there are any. Call it whenever the store may have applied a rule. */
  wake(): void {
    if (this.#marks().size === 0 || this.#isRunning) return;
    const { lifetime } = this.#context;
    const again = () => {
      this.#isRunning = false;
      this.wake();
    };
    this.#isRunning = true;
    lifetime.after(LOOK_MS, () => lifetime.run(this.#look().then(again)));
  }

  /** How far the slowest mark is overdue, by this member's clock. Undefined if the members move no mark. */
  get lagMs(): number | undefined {
    const nowMs = this.#context.wallClock();
    const lags = [...this.#marks().values()].map(({ beforeMs, keepMs }) => nowMs - keepMs - stepOf(keepMs) - beforeMs);
    return lags.length === 0 ? undefined : Math.round(Math.max(0, ...lags));
  }

  /** Makes the moves that are due. It ignores this member's wall clock, because a slow one would hold the marks back. */
  async #look(): Promise<void> {
    const { clock, life, lifetime, store } = this.#context;
    const nowMs = clock.now();
    const { atMs, aheadMs } = this.#asked;
    const lateMs = this.#leadership.takesWrites ? 0 : OVERDUE_MS;
    const isDue = this.#moves(nowMs - atMs > TRUST_MS ? Number.POSITIVE_INFINITY : nowMs + aheadMs, lateMs).length > 0;
    const isVoting = life.state === 'serving' && store.identity.epoch !== NO_EPOCH;
    if (!isDue || !isVoting) return;
    const agreedMs = await this.#log.catchUp();
    if (agreedMs === undefined || lifetime.hasEnded) return;
    this.#asked = { atMs: nowMs, aheadMs: agreedMs - nowMs };
    const moves = this.#moves(agreedMs, lateMs);
    if (moves.length > 0) await this.#log.append(moves);
  }

  /** Lists the moves that are at least `lateMs` late at a time, as many as fit into an entry. */
  #moves(timeMs: number, lateMs: number): readonly Retirement[] {
    const { rules, settings, transport, store } = this.#context;
    const moves: Retirement[] = [];
    let room = batchBytesMaxOf(settings, transport) / 4;
    for (const [name, mark] of this.#marks()) {
      const wasDue = rules.movedMark({ ...mark, restedMs: mark.restedMs - lateMs }, timeMs - lateMs) !== undefined;
      const before = wasDue ? rules.movedMark(mark, timeMs) : undefined;
      if (before === undefined) continue;
      // A keep that reaches back before 1970 has no mark at first.
      const isStrict = store.retired.isStrict(name) ?? true;
      moves.push({ kind: 'time', name, before, ...(isStrict && { isStrict }) });
      room -= name.length + AROUND_BYTES;
      if (room < 0) break;
    }
    return moves;
  }

  /** Lists the marks to move, and notes those that have moved. */
  #marks(): ReadonlyMap<string, KeptMark> {
    const { store, clock } = this.#context;
    const { retired } = store;
    const nowMs = clock.now();
    const marks = new Map<string, KeptMark>();
    for (const name of this.#seen.keys()) if (!retired.keeps.has(name)) this.#seen.delete(name);
    for (const [name, keepMs] of retired.keeps) {
      const beforeMs = retired.markOf(name) ?? 0;
      const seen = this.#seen.get(name);
      const sinceMs = seen?.beforeMs === beforeMs ? seen.sinceMs : nowMs;
      this.#seen.set(name, { beforeMs, sinceMs });
      marks.set(name, { beforeMs, keepMs, restedMs: nowMs - sinceMs });
    }
    return marks;
  }
}
