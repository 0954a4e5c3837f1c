import type { NatsConnection } from 'nats';
import type { RegisterClient } from '../../client/index.ts';
import { eachOf } from '../../client/many.ts';
import { BadInputError, RefusedError, UnavailableError } from '../../contract/errors.ts';
import { problemWithPattern } from '../../contract/patterns.ts';
import { asSender, coverOf, markAt, type Retirement, Retirements } from '../../contract/retirement.ts';
import type { Subjects } from '../../contract/subjects.ts';
import { ask } from '../../nats-libraries/guarded-callbacks.ts';
import { natsFaultOf } from '../../nats-libraries/nats-errors.ts';
import { formatRule, markOf } from './rule-lines.ts';

/** The most rules, and the most registers, that a message names. */
const SHOWN_MAX = 5;
/** A request that members refuse for its unknown field. The answer shows that NATS permits the subject. */
const PROBE = '{"probe":true}';
/** Part of the answer of a member before 0.3.0, which has only the wider form of a time mark. */
const UNKNOWN_STRICT = 'no option "strict"';

interface ImportTarget {
  readonly registers: RegisterClient;
  readonly connection: NatsConnection;
  readonly subjects: Subjects;
  readonly timeoutMs: number;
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
   * @throws BadInputError if they would erase registers without consent.
   */
  async apply(lines: readonly Retirement[], meaning: string): Promise<void> {
    const rules = this.#reduced(lines);
    if (rules.length === 0) return;
    const { mayErase } = this.#target;
    await forAll(rules, ({ name }) => this.#probe(name, meaning));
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
    this.#applied.apply(rules);
  }

  /** Asks for a time mark in the form that it had, so that it closes the same names. */
  async #retire(rule: Retirement): Promise<void> {
    const options = { ...markOf(rule), by: this.#sender };
    const retire = (form?: object) => this.#target.registers.retire(rule.name, { ...options, ...form });
    if (rule.kind !== 'time') return void (await retire());
    await retire({ strict: rule.isStrict === true }).catch((error: unknown) => {
      if (!RefusedError.is(error) || !error.message.includes(UNKNOWN_STRICT)) throw error;
      if (!rule.isStrict) return retire();
      const what = `The mark of ${rule.name} is strict, and a member runs a release before 0.3.0, which cannot apply it. Upgrade the members, and run the import again.`;
      throw new RefusedError(409, what, error);
    });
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
      const what = `The input retires names, but no member answered on ${subject}. ${meaning} The members need release 0.2.0 or later, and the permission to subscribe to it. ${skip}`;
      throw new UnavailableError(what, error);
    }
  }

  async #requireNoRegisters(rules: readonly Retirement[], meaning: string): Promise<void> {
    // A mark that moved during the export covers no more than its `keep`, which is in force already.
    const fresh = rules.filter(({ kind, name }) => kind !== 'time' || !this.#applied.keeps.has(name));
    const table = new Retirements();
    table.apply(fresh);
    // A keep without a mark makes a new one, which may get either form.
    const isStrict = (name: string) => this.#applied.isStrict(name) ?? table.isStrict(name);
    table.apply(fresh.map((rule) => markAt(rule, Date.now(), isStrict(rule.name))));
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
