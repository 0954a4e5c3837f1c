import { type Refused, refused } from '../../common/contract/outcomes.ts';
import type { MarkOutlook } from '../../common/contract/retirement.ts';
import { stepOf } from '../../protocol/marks.ts';
import { KEEPS_MAX, RETIREMENTS_MAX, type Retired, type Retirement } from '../../protocol/retirement.ts';

const NOTHING = 'Nothing was retired.';
/** The time that a punctual move of a mark may take. */
const MOVE_MS = 1_000;

/** The next entry of the log. It takes requests that concern different names, and checks each against the applied rules. */
export class EntryDraft {
  readonly rules: Retirement[] = [];
  readonly #retired: Retired;
  readonly #agreedMs: number;
  #newRules = 0;
  #newKeeps = 0;

  /** @param agreedMs see `agreedTime`. */
  constructor(retired: Retired, agreedMs: number) {
    this.#retired = retired;
    this.#agreedMs = agreedMs;
  }

  /** Adds what a request changes. Returns whether it changes anything, or why it is refused. */
  add(request: Retirement): boolean | Refused {
    if (request.kind === 'time' && request.before > this.#agreedMs) {
      const [mark, now] = [request.before, this.#agreedMs].map((timeMs) => new Date(timeMs).toISOString());
      return refused(400, `The mark ${mark} is in the future: by the members' clocks it is ${now}. ${NOTHING}`);
    }
    const rules = this.#rulesOf(request).filter((rule) => this.#changes(rule));
    const newRules = this.#newRules + rules.filter((rule) => this.#isNewRule(rule)).length;
    const newKeeps = this.#newKeeps + rules.filter((rule) => this.#isNewKeep(rule)).length;
    if (this.#retired.size + newRules > RETIREMENTS_MAX) {
      const limit = RETIREMENTS_MAX.toLocaleString('en');
      return refused(
        413,
        `This cluster has ${limit} rules of retirement, which is the limit. ${NOTHING} Marks can still move.`,
      );
    }
    if (this.#retired.keeps.size + newKeeps > KEEPS_MAX) {
      const limit = KEEPS_MAX.toLocaleString('en');
      return refused(
        413,
        `The members move ${limit} marks, which is the limit. ${NOTHING} Stop one with keep "forever".`,
      );
    }
    this.rules.push(...rules);
    this.#newRules = newRules;
    this.#newKeeps = newKeeps;
    return rules.length > 0;
  }

  /** Returns where the time mark of a request is once this entry is applied. Undefined if there is none. */
  outlookOf(request: Retirement): MarkOutlook | undefined {
    const { kind, name } = request;
    if ((kind !== 'time' && kind !== 'keep') || this.#retired.covers(name)) return undefined;
    const moved = this.rules.find((rule) => rule.kind === 'time' && rule.name === name);
    const before = moved?.kind === 'time' ? moved.before : (this.#retired.markOf(name) ?? 0);
    const mark = { before, isStrict: this.#isStrict(request) };
    if (kind === 'time' || request.keepMs === null) return mark;
    const lagMs = Math.round(this.#agreedMs - request.keepMs - before);
    return lagMs > stepOf(request.keepMs) + MOVE_MS ? { ...mark, lagMs } : mark;
  }

  /** A new `keep` sets the mark. A changed one moves it by the difference at most, so repeating it never trusts the clocks. */
  #rulesOf(request: Retirement): readonly Retirement[] {
    if (request.kind === 'time') return [this.#timeMark(request, request.before)];
    if (request.kind !== 'keep' || request.keepMs === null) return [request];
    const { name, keepMs } = request;
    const earlierMs = this.#retired.keeps.get(name);
    const beforeMax =
      earlierMs === undefined ? Number.POSITIVE_INFINITY : (this.#retired.markOf(name) ?? 0) + earlierMs - keepMs;
    return [request, this.#timeMark(request, Math.min(this.#agreedMs - keepMs, beforeMax))];
  }

  #timeMark(request: Retirement, before: number): Retirement {
    const { name, made } = request;
    return { kind: 'time', name, before, ...(this.#isStrict(request) && { isStrict: true }), ...(made && { made }) };
  }

  /** A mark keeps the form that it was made with, whatever a request asks for. */
  #isStrict(request: Retirement): boolean {
    const asked = request.kind === 'time' ? request.isStrict : undefined;
    return this.#retired.isStrict(request.name) ?? asked ?? true;
  }

  #changes(rule: Retirement): boolean {
    if (this.#retired.covers(rule.name)) return false;
    if (rule.kind === 'keep') return (this.#retired.keeps.get(rule.name) ?? null) !== rule.keepMs;
    return rule.kind === 'name' || rule.before > (this.#markOf(rule) ?? 0);
  }

  #isNewRule(rule: Retirement): boolean {
    return rule.kind === 'name' || (rule.kind !== 'keep' && this.#markOf(rule) === undefined);
  }

  #isNewKeep(rule: Retirement): boolean {
    return rule.kind === 'keep' && !this.#retired.keeps.has(rule.name);
  }

  #markOf(rule: Retirement): number | undefined {
    return this.#retired.markOf(rule.name, rule.kind === 'number' ? rule.stem : undefined);
  }
}
