/** The share of the names that one of several groups has: that of `partition(count, …)` in NATS with this result. */
export interface Group {
  readonly index: number;
  readonly count: number;
}

const GROUP = /^(\d{1,6})\/(\d{1,6})$/;
const FNV = { offset: 0x811c9dc5, prime: 0x01000193 };
const DOT = 0x2e;

/** Parses a group such as `2/3`. Returns undefined for anything else. */
export function parseGroup(text: unknown): Group | undefined {
  const [, index, count] = (GROUP.exec(typeof text === 'string' ? text : '') ?? []).map(Number);
  return index !== undefined && count !== undefined && index < count ? { index, count } : undefined;
}

export function showGroup({ index, count }: Group): string {
  return `${index}/${count}`;
}

export function problemWithGroup(text: unknown): string | undefined {
  if (text === undefined || parseGroup(text) !== undefined) return undefined;
  return 'A group is its number, from 0, and the number of partitions in the mappings of NATS, such as 2/3.';
}

/** Returns the group of a valid name. NATS takes the 32-bit FNV-1a hash of the first token. */
export function groupOf(name: string, count: number): number {
  let hash = FNV.offset;
  for (let at = 0; at < name.length && name.charCodeAt(at) !== DOT; at += 1) {
    hash = Math.imul(hash ^ name.charCodeAt(at), FNV.prime);
  }
  return (hash >>> 0) % count;
}

/** Describes why a valid name must not be served by a group. Returns undefined if it may, or if there are no groups. */
export function problemWithShare(name: string, group: Group | undefined): string | undefined {
  if (group === undefined) return undefined;
  const index = groupOf(name, group.count);
  if (index === group.index) return undefined;
  return `${name} belongs to group ${showGroup({ ...group, index })}, but the request reached group ${showGroup(group)}, where it could get a second value. Nothing was started. Correct the mappings of NATS: see docs/RUNBOOK.md#a-member-is-on-the-wrong-prefix`;
}
