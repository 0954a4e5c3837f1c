import type { RetireCall, Rule } from '../history/history.ts';
import type { Host } from '../host.ts';
import type { World } from '../world.ts';

/** How much faster than time a mark may move. */
const SPEED_MAX = 1.25;

interface TimeMark {
  readonly beforeMs: number;
  readonly sinceMs: number;
  /** How far the monotonic clock of each host had jumped ahead by then. */
  readonly jumpedMs: ReadonlyMap<Host, number>;
}

/** Checks each entry of the log of retirement as it is chosen: an operator asked for it, or it is a lawful move of a mark. */
export class RulesChecker {
  /** All requests of operators. */
  readonly requests: RetireCall[] = [];
  readonly #world: () => World;
  readonly #keeps = new Map<string, number>();
  readonly #marks = new Map<string, TimeMark>();

  constructor(world: () => World) {
    this.#world = world;
  }

  /** Returns the time mark of a name. */
  markOf(name: string): number | undefined {
    return this.#marks.get(name)?.beforeMs;
  }

  onChosen(rules: readonly Rule[]): void {
    const earlierKeeps = new Map(this.#keeps);
    // An entry lists equal marks together, so a mark may come before the keep that sets it.
    for (const rule of rules.toSorted((a, b) => Number(b.kind === 'keep') - Number(a.kind === 'keep'))) {
      this.#world().count(`chosen rule: ${rule.kind}`);
      const isRequested = this.requests.some((call) => call.outcome !== 'refused' && isSameRule(call.rule, rule));
      if (rule.kind === 'time') this.#onMark(rule, isRequested, earlierKeeps.get(rule.name));
      else if (!isRequested) this.#violated('only requested rules are chosen', rule);
      if (rule.kind !== 'keep') continue;
      if (rule.keepMs === null) this.#keeps.delete(rule.name);
      else this.#keeps.set(rule.name, rule.keepMs);
    }
  }

  #onMark(rule: Extract<Rule, { kind: 'time' }>, isRequested: boolean, earlierKeepMs: number | undefined): void {
    const { timeline, hosts } = this.#world();
    const { name, before } = rule;
    const last = this.#marks.get(name);
    const keepMs = isRequested ? 0 : this.#keeps.get(name);
    const jumpedMs = new Map(hosts.map((host) => [host, host.jumpedAheadMs]));
    this.#marks.set(name, { beforeMs: before, sinceMs: timeline.nowMs, jumpedMs });
    if (last !== undefined && before < last.beforeMs) this.#violated('a mark never moves back', rule);
    if (keepMs === undefined) this.#violated('only requested rules are chosen', rule);
    else if (before > this.#majorityMs() - keepMs) this.#violated('a mark stays behind the clocks of a majority', rule);
    if (isRequested || last === undefined || keepMs === undefined || earlierKeepMs === undefined) return;
    // The nemesis also lets monotonic clocks jump, and no member can tell that from time that has passed.
    const jumpsMs = hosts.map((host) => host.jumpedAheadMs - (last.jumpedMs.get(host) ?? 0));
    const passedMs = timeline.nowMs - last.sinceMs + Math.max(...jumpsMs);
    const allowedMs = SPEED_MAX * passedMs + Math.max(0, earlierKeepMs - keepMs);
    if (before - last.beforeMs > allowedMs + 1) this.#violated('a mark moves little faster than time', rule);
  }

  /** Returns the latest time that the clocks of a majority have shown. */
  #majorityMs(): number {
    const { hosts, roster } = this.#world();
    const { members } = roster;
    const shown = hosts.filter(({ member }) => members.includes(member)).map(({ wallClock }) => wallClock.highestMs);
    return Math.max(...shown.filter((timeMs) => 2 * shown.filter((other) => other >= timeMs).length > members.length));
  }

  #violated(property: string, rule: Rule): void {
    this.#world().flag({ property, register: null, detail: JSON.stringify(rule) });
  }
}

function isSameRule(one: Rule, other: Rule): boolean {
  return Object.entries(one).every(([field, value]) => Reflect.get(other, field) === value);
}
