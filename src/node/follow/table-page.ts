import { PULLED_AROUND_BYTES, type TablePage } from '../../common/formats/journal.ts';
import type { Retired, Retirement } from '../../protocol/retirement.ts';
import { encodeEntry } from '../../protocol/retirement-log.ts';

/** The head of a page of the journal carries the rules, and its length has two bytes. */
const HEAD_BYTES_MAX = 65_535;

/**
 * Lists the next rules of a store, so that a tool need not read the whole log.
 * @returns undefined if the rules of the next name do not fit into a page.
 */
export function tablePageOf(retired: Retired, skipped: number, payloadBytesMax: number): TablePage | undefined {
  const rules: Retirement[] = [];
  const text = () => new TextDecoder().decode(encodeEntry(rules));
  let room = Math.min(HEAD_BYTES_MAX, payloadBytesMax) - PULLED_AROUND_BYTES;
  let next = skipped;
  for (const group of retired.groups(skipped)) {
    // The head has the rules as a string, with escaped quotes.
    room -= JSON.stringify(JSON.stringify(group)).length;
    if (room < 0) return next === skipped ? undefined : { rules: text(), next };
    rules.push(...group);
    next += 1;
  }
  return { rules: text() };
}
