import { BadInputError, RefusedError, RetiredError, SteleError } from '../../common/contract/errors.ts';
import { NAME_BYTES_MAX } from '../../common/contract/names.ts';
import type { Retirement } from '../../common/contract/retirement.ts';
import type { ListOptions } from '../options.ts';
import { LONG_AGO, setsTimeMark } from './rule.ts';
import { Survey } from './survey.ts';
import { dangerOf } from './warnings.ts';

/*
 * The first time mark of a name covers all years up to now, and so the random ids that look like an id of those years.
 * Nearly all other random ids look like one of the far future. So one short list from there clears a healthy scope, and
 * only a scope that has such ids is listed whole.
 */

/** ULIDs and UUIDv7s that sort after this have a time after 2109. */
const FAR_FUTURE = '04';
const SAMPLE_NAMES = 100;
const ULID_LENGTH = 26;
/** Part of the answer of a member whose disk has no room to list registers. */
const NO_INDEX = 'cannot write its index of names';
/** The members make a new mark strict. */
const FIRST_MARK = { before: 0, isStrict: true };

interface Reader {
  read(name: string): Promise<unknown>;
  list(pattern: string, range: Pick<ListOptions, 'after' | 'limit'>): AsyncIterable<string>;
}

/**
 * Refuses the first time mark of a name if it would erase random ids by chance. It passes if the user may not list, or
 * the disks are too full for that: retiring is the way out of a full disk.
 * @throws BadInputError, or the errors of `read` and `list`.
 */
export async function assertNoRandomIds(rule: Retirement, reader: Reader): Promise<void> {
  if (!setsTimeMark(rule) || rule.name.length + 1 + ULID_LENGTH > NAME_BYTES_MAX) return;
  const danger = await dangerIn(rule, reader).catch((error: unknown) => {
    const isDenied = RefusedError.is(error) && error.status === 403;
    const isDiskFull = SteleError.is(error) && error.message.includes(NO_INDEX);
    if (!(RetiredError.is(error) || isDenied || isDiskFull)) throw error;
  });
  if (danger) throw new BadInputError(`${danger} Nothing was retired.`);
}

/** @throws RetiredError if the name has a time mark already. */
async function dangerIn(rule: Retirement, { read, list }: Reader): Promise<string | undefined> {
  const surveyOf = async (range: Pick<ListOptions, 'after' | 'limit'>) => {
    const survey = new Survey(rule, FIRST_MARK, Date.now());
    for await (const name of list(`${rule.name}.>`, range)) survey.add(name);
    return survey;
  };
  await read(`${rule.name}.${LONG_AGO}`);
  const sample = await surveyOf({ after: `${rule.name}.${FAR_FUTURE}`, limit: SAMPLE_NAMES });
  return sample.ids.impossible === 0 ? undefined : dangerOf(rule, await surveyOf({}));
}
