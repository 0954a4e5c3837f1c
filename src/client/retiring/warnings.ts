import { describeLag, formOf, showTime, spellKeep } from '../../common/contract/mark-words.ts';
import { parseRetirement, type Retirement } from '../../common/contract/retirement.ts';
import type { Outlook } from './request.ts';
import type { Survey } from './survey.ts';

/* Finds the signs of a slip in a request to retire. A warning can be about a rule that is right too. */

type NumberMark = Extract<Retirement, { kind: 'number' }>;

const MINUTE_MS = 60_000;
/** The most minutes that may have been meant as months. */
const MONTHS_MAX = 120;
const DAYS_PER_MONTH = 30.44;
/** Matches a year, a month, a day or an hour without its hyphens. */
const COMPACT_DATE = /^(20\d\d)(\d\d)?(\d\d)?(\d\d)?$/;
/** Matches a Unix time from 2001 to 2096, in seconds or milliseconds. */
const UNIX_TIME = /^([1-3]\d{9})(?:\d{3})?$/;
/** Matches the record of a recipe's `keep`, which is below the name of its mark, and stays. */
const RECORD_OF_KEEP = /\._(keys|locks)\.keep$/;

/** Lists what looks wrong with a rule, as sentences. */
export function warningsOf(rule: Retirement, survey: Survey, outlook: Outlook): string[] {
  if (rule.kind === 'keep' && rule.keepMs === null) return [];
  const warnings = [
    dangerOf(rule, survey),
    outlook.refusal && `The members would refuse it: ${outlook.refusal}`,
    survey.covered === 0 && whyNone(rule, survey),
    ...(rule.kind === 'number' ? [numberForTime(rule, survey), pastTheEnd(rule, survey)] : []),
    doubtfulId(survey, outlook),
    ...(rule.kind === 'keep' ? [minutesForMonths(rule.keepMs ?? 0, survey), lag(rule.name, survey, outlook)] : []),
  ];
  return warnings.filter((warning) => typeof warning === 'string');
}

/**
 * Describes a time mark over ids that are random. Some of those look like an id of the past by chance, and only the
 * impossible times of the others show that.
 */
export function dangerOf({ name }: Retirement, { ids, first }: Survey): string | undefined {
  if (first.comparedId === undefined || 2 * ids.impossible <= ids.all) return undefined;
  return `The ids below ${name} only look like ULIDs or UUIDv7s: ${ids.impossible} of the ${ids.all} with that shape have an impossible time, such as ${first.impossible}. A time mark would erase others by chance, whatever their age. Retire them by name, and write new ones as <scope>.<day>.<id> in another scope.`;
}

function whyNone(rule: Retirement, { first: { any, comparable } }: Survey): string | undefined {
  const { name } = rule;
  const check = 'unless it is retired already. Check the spelling.';
  if (rule.kind === 'name') return `No register is called ${name} or is below it, ${check}`;
  if (any === undefined) return `No register is below ${name}, ${check}`;
  const none = `The mark covers none of the registers below ${name}`;
  if (comparable !== undefined) return `${none} yet: ${comparable}, for example, is not before it.`;
  if (rule.kind === 'keep' && RECORD_OF_KEEP.test(any)) return undefined;
  return `${none}, and will never cover ${any}: the token after ${name} must be ${formOf(rule)}.`;
}

function numberForTime({ name, stem, before }: NumberMark, { first: { timed } }: Survey): string | undefined {
  const time = stem === '' ? timeMeantBy(String(before)) : undefined;
  if (time === undefined || timed === undefined) return undefined;
  return `${before} is a number, not a time: it closes ${name}.0 to ${name}.${before - 1}, and never covers ${timed}. For a time, write ${time}.`;
}

function timeMeantBy(digits: string): string | undefined {
  const [, year, month = '01', day = '01', hour] = COMPACT_DATE.exec(digits) ?? [];
  const date = `${year}-${month}-${day}${hour === undefined ? '' : `T${hour}`}`;
  if (typeof parseRetirement('name', { before: date }) === 'object') return date;
  const [, seconds] = UNIX_TIME.exec(digits) ?? [];
  return seconds && showTime(1_000 * Number(seconds));
}

function pastTheEnd({ name, stem, before }: NumberMark, { highest }: Survey): string | undefined {
  if (highest === undefined || before <= highest.number + 1) return undefined;
  const [next, last] = [highest.number + 1, before - 1].map((number) => `${name}.${stem}${number}`);
  const unwritten = next === last ? next : `${next} to ${last}`;
  return `The mark ${stem}${before} is past the end: the highest is ${highest.name}. It also closes ${unwritten}, so whoever continues with ${next} is refused for ever.`;
}

function doubtfulId({ first: { doubtful } }: Survey, { mark }: Outlook): string | undefined {
  if (doubtful === undefined) return undefined;
  const what = `${doubtful} only looks like a ULID or a UUIDv7, or has a time before 2016.`;
  if (mark?.isStrict) return `${what} The mark will never cover it.`;
  return `${what} The mark covers it and all such names, even fresh ones, if the mark is from before 0.3.0.`;
}

function minutesForMonths(keepMs: number, { first: { old } }: Survey): string | undefined {
  const minutes = keepMs / MINUTE_MS;
  if (old === undefined || !Number.isInteger(minutes) || minutes > MONTHS_MAX || minutes % 60 === 0) return undefined;
  return `${minutes}m is ${spellKeep(keepMs)}, and ${old} is more than a day old. If you mean months, write ${Math.ceil(minutes * DAYS_PER_MONTH)}d.`;
}

function lag(name: string, { first: { unreached } }: Survey, { mark }: Outlook): string | undefined {
  if (mark?.lagMs !== undefined) return describeLag(name, mark.lagMs);
  if (mark === undefined || unreached === undefined) return undefined;
  return `The mark of ${name} lags: it is at ${showTime(mark.before)}, so ${unreached} stays open until it moves again.`;
}
