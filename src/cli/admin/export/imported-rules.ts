import type { RegisterClient } from '../../../client/index.ts';
import { eachOf } from '../../../client/many/each.ts';
import { BadInputError, RefusedError, UnavailableError } from '../../../common/contract/errors.ts';
import { problemWithPattern } from '../../../common/contract/patterns.ts';
import { asSender, coverOf, markAt, type Retirement, Retirements } from '../../../common/contract/retirement.ts';
import { ask } from '../../../common/nats-libraries/guarded-callbacks.ts';
import { natsFaultOf } from '../../../common/nats-libraries/nats-errors.ts';
import { type Cluster, wouldBeStrict } from './mark-forms.ts';
import { isRule, type Line, type LongLine } from './parse-line.ts';
import { formatRule, markOf } from './rule-lines.ts';

/** The most rules, and the most registers, that a message names. */
const SHOWN_MAX = 5;
/** A request that members refuse for its unknown field. The answer shows that NATS permits the subject. */
const PROBE = '{"probe":true}';

interface ImportTarget extends Cluster {
  readonly registers: RegisterClient;
  /** Reads the input again. Undefined if it can be read only once. */
  readonly linesOfFile: (() => AsyncIterable<Line | LongLine> | readonly Line[]) | undefined;
  /** Whether the rules may erase registers that the cluster has. */
  readonly mayErase: boolean;
  /** The user and the machine, for the record of each rule. */
  readonly sender: string;
  /** Receives a line for the operator. */
  readonly tell: (line: string) => void;
}

/** Retires the names that the rules of an import cover. */
export class ImportedRules {
  readonly #target: ImportTarget;
  readonly #applied = new Retirements();
  /** The names whose mark is strict in the applied rules, but not in the cluster. */
  readonly #widened = new Set<string>();
  readonly #sender: string;

  constructor(target: ImportTarget) {
    this.#target = target;
    this.#sender = asSender(`import by ${target.sender}`);
  }

  /** Returns whether the rules so far have retired a name. */
  covers(name: string): boolean {
    return this.#applied.covers(name);
  }

  /** Returns whether a name is older than a `keep` of the rules so far. The members move those marks. */
  hasExpired(name: string): boolean {
    return [...this.#applied.keeps].some(
      ([scope, keepMs]) => name.startsWith(scope) && coverOf({ kind: 'keep', name: scope, keepMs }, Date.now())(name),
    );
  }

  /**
   * Checks all rules, and then applies them.
   * @param meaning the consequence of a refusal, as a sentence.
   * @throws RefusedError if NATS does not permit one of them.
   * @throws BadInputError if they would erase registers without consent, or leave retired names open.
   */
  async apply(lines: readonly Retirement[], meaning: string): Promise<void> {
    const asked = this.#reduced(lines);
    if (asked.length === 0) return;
    const { mayErase } = this.#target;
    await forAll(asked, ({ name }) => this.#probe(name, meaning));
    const rules = await this.#asTheyWouldApply(asked, meaning);
    if (!mayErase) await this.#requireNoRegisters(rules, meaning);
    const shown = rules.slice(0, SHOWN_MAX).map((rule) => `\n  ${formatRule(rule).trimEnd()}`);
    this.#target.tell(
      `stele: retiring names in this cluster for ever, by the rules in the input (${rules.length}):${shown.join('')}`,
    );
    // A keep takes the form of its mark, so it comes last.
    for (const areKeeps of [false, true]) {
      const some = rules.filter(({ kind }) => (kind === 'keep') === areKeeps);
      await forAll(some, (rule) => this.#retire(rule));
    }
    // A register that only the wider form covers is then reported as refused, and not skipped silently.
    this.#applied.apply(asked);
  }

  /** Returns the rules with each time mark in the form that this cluster would give it. */
  async #asTheyWouldApply(asked: readonly Retirement[], meaning: string): Promise<readonly Retirement[]> {
    const widened = new Set<string>();
    await forAll(asked, async (rule) => {
      if (rule.kind !== 'time') return;
      const isStrict = await wouldBeStrict(this.#target, rule, meaning);
      if (rule.isStrict && !isStrict) widened.add(rule.name);
      if (rule.isStrict || !isStrict) return;
      throw new BadInputError(
        `The time mark of ${rule.name} is strict in this cluster, but not in the input. A mark cannot change its form, so names that the input retires could be written again, such as ids in mixed case. ${meaning} To accept that, add "strict":true to the lines of that mark. To ignore all rules, use --no-retire.`,
      );
    });
    if (widened.size === 0) return asked;
    const rules = asked.map((rule) =>
      rule.kind === 'time' && widened.has(rule.name) ? { ...rule, isStrict: false } : rule,
    );
    this.#target.tell(
      `stele: warning: These time marks are strict in the input, but not in this cluster, where they cover every token of the shape of an id: ${[...widened].slice(0, SHOWN_MAX).join(', ')}.`,
    );
    if (!this.#target.mayErase) await this.#requireLiveInput(this.#tableOf(asked), this.#tableOf(rules), meaning);
    for (const name of widened) this.#widened.add(name);
    return rules;
  }

  /** @throws BadInputError if the rules may cover a register of the input that they were not meant to. */
  async #requireLiveInput(meant: Retirements, actual: Retirements, meaning: string): Promise<void> {
    const { linesOfFile } = this.#target;
    if (linesOfFile === undefined) {
      throw new BadInputError(
        `In this cluster the rules may retire live registers of the input, and a pipe cannot be checked for them. ${meaning} Import from a file. To retire them for ever, use --yes. To ignore all rules, use --no-retire.`,
      );
    }
    for await (const line of linesOfFile()) {
      if (isRule(line) || meant.covers(line.name) || !actual.covers(line.name)) continue;
      throw new BadInputError(
        `In this cluster the rules would retire ${line.name}, which the input has as a live register. ${meaning} To retire it for ever, use --yes. To ignore all rules, use --no-retire.`,
      );
    }
  }

  /** Returns all that some rules cover at present. */
  #tableOf(rules: readonly Retirement[]): Retirements {
    const table = new Retirements();
    table.apply(rules);
    // A keep without a mark makes a new one, which may get either form.
    const isStrict = (name: string) =>
      !this.#widened.has(name) && (table.isStrict(name) ?? this.#applied.isStrict(name));
    table.apply(rules.map((rule) => markAt(rule, Date.now(), isStrict(rule.name))));
    return table;
  }

  /** Asks for a time mark in the form that it had, so that it closes the same names. */
  async #retire(rule: Retirement): Promise<void> {
    const form = rule.kind === 'time' && { strict: rule.isStrict === true };
    await this.#target.registers.retire(rule.name, { ...markOf(rule), by: this.#sender, ...form });
  }

  /** Keeps the last word on each mark, and stops only a `keep` that this import has started. */
  #reduced(lines: readonly Retirement[]): readonly Retirement[] {
    const table = new Retirements();
    table.apply(lines);
    const stops = lines.filter(
      ({ kind, name }) => kind === 'keep' && this.#applied.keeps.has(name) && !table.keeps.has(name),
    );
    return [...table.rules(), ...stops];
  }

  async #probe(name: string, meaning: string): Promise<void> {
    const { connection, subjects, timeoutMs } = this.#target;
    const subject = subjects.retireOf(name);
    try {
      await ask(connection, () => connection.request(subject, PROBE, { timeout: timeoutMs }));
    } catch (error) {
      const skip = 'To import the registers and leave those names open, use --no-retire.';
      if (natsFaultOf(error) === 'permissions') {
        const what = `The input retires names, but NATS does not permit this user to publish on ${subject}. ${meaning} Permit it, or use another user. ${skip}`;
        throw new RefusedError(403, what);
      }
      const what = `The input retires names, but no member answered on ${subject}. ${meaning} The members need the permission to subscribe to it. ${skip}`;
      throw new UnavailableError(what, error);
    }
  }

  async #requireNoRegisters(rules: readonly Retirement[], meaning: string): Promise<void> {
    // A mark that moved during the export covers no more than its `keep`, which is in force already.
    const fresh = rules.filter(({ kind, name }) => kind !== 'time' || !this.#applied.keeps.has(name));
    const table = this.#tableOf(fresh);
    const covered: string[] = [];
    for await (const name of namesNear(this.#target.registers, fresh)) {
      if (table.covers(name) && covered.push(name) === SHOWN_MAX) break;
    }
    if (covered.length === 0) return;
    throw new BadInputError(
      `The input retires names under which this cluster has registers, such as ${covered.join(', ')}. ${meaning} To erase those registers for ever, use --yes. To keep them and leave the names open, use --no-retire.`,
    );
  }
}

/** Lists the registers that rules may cover. Rules with the same first token share a list, because there may be many. */
async function* namesNear(registers: RegisterClient, rules: readonly Retirement[]): AsyncGenerator<string> {
  const scopes = new Map<string | undefined, readonly string[]>();
  for (const { name } of rules) {
    const tokens = name.split('.');
    const common = scopes.get(tokens[0]) ?? tokens;
    const differs = common.findIndex((token, at) => token !== tokens[at]);
    scopes.set(tokens[0], differs === -1 ? common : common.slice(0, differs));
  }
  for (const scope of Array.from(scopes.values(), (tokens) => tokens.join('.'))) {
    // The longest names have no room for names below them.
    for (const pattern of [scope, `${scope}.>`].filter((one) => problemWithPattern(one) === undefined)) {
      for await (const { name } of registers.list(pattern)) yield name;
    }
  }
}

/** Runs an action for all rules, many at once. Throws the first failure. */
async function forAll(rules: readonly Retirement[], act: (rule: Retirement) => Promise<unknown>): Promise<void> {
  const carryOut = (rule: Retirement) => act(rule).then(() => ({ outcome: 'done' as const }));
  for await (const one of eachOf(rules, ({ name }) => name, carryOut)) if (one.outcome === 'failed') throw one.error;
}
