import { hash } from 'node:crypto';
import { Retirements } from '../../../common/contract/retirement.ts';
import { type ExportedRegister, isRule, type Line } from './parse-line.ts';

/** The registers and rules that earlier exports have written to an output. */
export class Written {
  readonly rules = new Retirements();
  /** The digest of each register's value. The values themselves might not fit into memory. */
  readonly #digests = new Map<string, number>();

  /** Adds a line. Of two for one register the first counts, as in an import. */
  add(line: Line): void {
    if (isRule(line)) this.rules.apply([line]);
    else if (!this.has(line.name)) this.#digests.set(line.name, digestOf(line.bytes));
  }

  has(name: string): boolean {
    return this.#digests.has(name);
  }

  /** Describes how the lines contradict a register of the cluster. Returns undefined if they do not. */
  contradictionOf({ name, bytes }: ExportedRegister): string | undefined {
    if (this.rules.covers(name)) return `retires ${name}, which has a value in the cluster`;
    const digest = this.#digests.get(name);
    return digest === undefined || digest === digestOf(bytes)
      ? undefined
      : `has another value for ${name} than the cluster`;
  }

  /** Counts the registers that its rules have retired since. */
  countRetired(): number {
    let count = 0;
    for (const name of this.#digests.keys()) count += Number(this.rules.covers(name));
    return count;
  }
}

function digestOf(bytes: Uint8Array): number {
  return hash('sha256', bytes, 'buffer').readUIntBE(0, 6);
}
