import { BadInputError } from '../../../common/contract/errors.ts';
import { problemWithName } from '../../../common/contract/names.ts';
import { matcherOf, problemWithPattern } from '../../../common/contract/patterns.ts';
import type { Retirements } from '../../../common/contract/retirement.ts';
import type { ExportTarget } from './export.ts';
import { formatLine } from './lines.ts';
import type { ExportedRegister } from './parse-line.ts';
import { formatRule, rulesToWrite } from './rule-lines.ts';
import type { Written } from './written.ts';

interface Lines {
  readonly written: Written;
  write(lines: string): Promise<void>;
}

/**
 * Writes the registers and rules of a pattern that an output lacks.
 *
 * It also notes a register that was probably meant too. Retiring covers a name and everything below it, but `orders`
 * matches nothing below that name, and `orders.>` does not match `orders`.
 */
export class Selection implements ExportTarget {
  /** The numbers of lines that were added. */
  registers = 0;
  rules = 0;
  /** Names a register that the pattern misses narrowly, and the pattern for it. Undefined if there is none. */
  advice: string | undefined;
  #isEmpty = true;
  readonly #pattern: string;
  readonly #matches: (name: string) => boolean;
  /** The pattern with or without `.>` at its end. */
  readonly #other: string;
  readonly #matchesOther: (name: string) => boolean;
  readonly #output: Lines;
  readonly #show: (registers: number, share: number) => void;

  constructor(pattern: string, output: Lines, show: (registers: number, share: number) => void) {
    this.#pattern = pattern;
    this.#matches = matcherOf(pattern);
    this.#other = pattern.endsWith('.>') ? pattern.slice(0, -2) : `${pattern}.>`;
    this.#matchesOther = problemWithPattern(this.#other) === undefined ? matcherOf(this.#other) : () => false;
    this.#output = output;
    this.#show = show;
  }

  readonly isWanted = (name: string): boolean => {
    if (this.#matches(name)) return true;
    if (this.advice === undefined && this.#matchesOther(name)) {
      this.advice = `The pattern leaves out ${name}. To get that, export '${this.#other}'.`;
    }
    return false;
  };

  /** @throws BadInputError if the output contradicts one of the registers. */
  readonly write = async (batch: readonly ExportedRegister[]): Promise<void> => {
    const { written } = this.#output;
    const [contradiction] = batch.flatMap((register) => written.contradictionOf(register) ?? []);
    if (contradiction !== undefined) {
      throw new BadInputError(
        `The file ${contradiction}. So it comes from another cluster, or from before a restore that lost something. It was left unchanged: keep it, and export to a new file.`,
      );
    }
    this.#isEmpty &&= batch.length === 0;
    const fresh = batch.filter(({ name }) => !written.has(name));
    if (fresh.length > 0) await this.#output.write(fresh.map(formatLine).join(''));
    this.registers += fresh.length;
  };

  readonly writeRules = async (all: Retirements): Promise<void> => {
    const fresh = rulesToWrite(all, this.#pattern, this.#output.written.rules);
    if (fresh.length > 0) await this.#output.write(fresh.map(formatRule).join(''));
    this.rules += fresh.length;
  };

  readonly onProgress = (share: number): void => this.#show(this.registers, share);

  /** @throws BadInputError if no register has matched, but one was missed narrowly. */
  requireNoSlip(): void {
    if (!this.#isEmpty || this.advice === undefined) return;
    throw new BadInputError(`No register matches '${this.#pattern}', so nothing was exported. ${this.advice}`);
  }

  /** Whether the pattern is the name of a register that has neither a value nor a rule. */
  get isOfEmptyRegister(): boolean {
    const name = this.#pattern;
    return this.#isEmpty && problemWithName(name) === undefined && !this.#output.written.rules.covers(name);
  }
}
