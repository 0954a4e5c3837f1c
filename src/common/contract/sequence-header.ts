/*
 * Core NATS loses messages without a trace, and a watcher may be permitted nothing but to subscribe to its decisions. So
 * the announcements themselves carry what it needs to notice a loss. See src/node/roles/announcer/README.md.
 */

export const SEQUENCE_HEADER = 'Register-Stamp';

/** The `number` of a decision that is repeated only to carry its sequence header. */
export const REPEATED = 0;

export interface SequenceHeader {
  /** Identifies the announcements of one process, until it next suspects a loss. */
  readonly series: string;
  /** Counts those of the series that have the same `familyOf`, from 1. */
  readonly number: number;
  /** How long ago the process last suspected a loss; undefined if it never has. */
  readonly suspectedMs: number | undefined;
}

export function formatSequenceHeader({ series, number, suspectedMs }: SequenceHeader): string {
  return suspectedMs === undefined ? `${series} ${number}` : `${series} ${number} ${Math.floor(suspectedMs)}`;
}

/** Returns undefined for anything else than a sequence header. Later releases may add fields. */
export function parseSequenceHeader(text: string): SequenceHeader | undefined {
  const [, series, number, suspectedMs] = /^(\w+) (\d+)(?: (\d+))?/.exec(text) ?? [];
  if (series === undefined) return undefined;
  return { series, number: Number(number), suspectedMs: suspectedMs === undefined ? undefined : Number(suspectedMs) };
}

/** Returns the pattern of all names with the same scope and depth: `orders.*.*` for `orders.eu.17`, and `*` for `a`. */
export function familyOf(name: string): string {
  let dot = name.indexOf('.');
  let family = dot < 0 ? '*' : name.slice(0, dot);
  for (; dot >= 0; dot = name.indexOf('.', dot + 1)) family += '.*';
  return family;
}

/** Returns whether a pattern matches the whole family of each name that it matches. */
export function coversFamilies(pattern: string): boolean {
  return /^(?:[*>]|[^.]+(?:\.[*>])+)$/.test(pattern);
}
