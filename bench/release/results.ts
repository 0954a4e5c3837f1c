import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';

/** The systems by their ids, with their names in tables and plots. */
export const COLUMNS = { stele: 'stele', 'jetstream-durable': 'JetStream KV', etcd: 'etcd' } as const;
export const COLUMNS_WITH_BEFORE = { ...COLUMNS, before: 'stele before' };
type System = keyof typeof COLUMNS;
export const SYSTEMS = Object.keys(COLUMNS) as System[];

/** The rounds of one figure, by system. A system that failed has no rounds; one that was not asked is absent. */
export type Samples = Partial<Record<string, readonly number[]>>;
/** Figures by their names, which `tables.ts` refers to. */
export type Figures = Record<string, Samples>;

/** The saved result of one part. */
export interface PartResult {
  readonly version: string;
  /** The machine and the versions of the servers, in words. */
  readonly setup: string;
  /** The commit of the checkout that was measured. */
  readonly commit: string;
  readonly rounds: number;
  /** The length of a round, if that is set. */
  readonly seconds?: number;
  readonly figures: Figures;
}

/** Adds the rounds of a system to a figure. */
export function record(figures: Figures, name: string, system: string, rounds: readonly number[]): void {
  figures[name] = { ...figures[name], [system]: [...(figures[name]?.[system] ?? []), ...rounds] };
}

/** Joins the figures of some parts. */
export function figuresIn(results: readonly PartResult[]): Figures {
  return Object.assign({}, ...results.map(({ figures }) => figures));
}

export function hasFailed(rounds: readonly number[]): boolean {
  return rounds.length === 0 || !rounds.every(Number.isFinite);
}

/** Returns whether a part was measured, and none of the figures for the pages failed. */
export function isFinished(result: Pick<PartResult, 'figures'> | undefined): boolean {
  if (result === undefined) return false;
  const rounds = Object.values(result.figures).flatMap((samples) => SYSTEMS.map((id) => samples[id]));
  return !rounds.some((one) => one !== undefined && hasFailed(one));
}

/** Reads the result of a part. Undefined unless it is of this version and setup, so that no table mixes two. */
export async function readResult(
  directory: string,
  part: string,
  { version, setup }: Pick<PartResult, 'version' | 'setup'>,
): Promise<PartResult | undefined> {
  const path = join(directory, `${part}.json`);
  if (!existsSync(path)) return undefined;
  const result: PartResult = JSON.parse(await readFile(path, 'utf8'));
  return result.version === version && result.setup === setup ? result : undefined;
}
