import { knownPhrasesOf } from './phrases.ts';

/** The fields of a status and of a store whose texts are harmless: ids, versions, and stele's own words. */
const HARMLESS: ReadonlySet<string> = new Set([
  'cluster',
  'floor',
  'member',
  'members',
  'natsVersion',
  'notReady',
  'prefix',
  'region',
  'state',
  'storeId',
  'version',
]);

/** Copies the facts of a status or a store. A text in any other field, such as a new one, keeps only its known phrases. */
export function harmlessCopyOf<Facts>(facts: Facts): Facts {
  return copyOf(facts, '') as Facts;
}

function copyOf(value: unknown, field: string): unknown {
  if (typeof value === 'string') return HARMLESS.has(field) ? value : knownPhrasesOf(value);
  if (Array.isArray(value)) return value.map((item) => copyOf(item, field));
  if (typeof value !== 'object' || value === null) return value;
  return Object.fromEntries(Object.entries(value).map(([name, item]) => [name, copyOf(item, name)]));
}
