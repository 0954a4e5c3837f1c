import { BadInputError, RefusedError, RetiredError } from '../../common/contract/errors.ts';
import { problemWithName } from '../../common/contract/names.ts';
import type { Retirement } from '../../common/contract/retirement.ts';
import { LONG_AGO, setsTimeMark } from './rule.ts';

/**
 * Refuses to set or stop a time mark on a scope whose idempotency keys are below `<scope>._keys`, where it misses them.
 * It passes if the user may not read, or if the scope has a time mark of its own, which must stay under control. The
 * names are those of `recipes/idempotent/scopes.ts`, which imports nothing internal.
 * @param read returns undefined for an empty register.
 * @throws BadInputError, or the errors of `read`.
 */
export async function assertMissesNoKeys(rule: Retirement, read: (name: string) => Promise<unknown>): Promise<void> {
  const root = `${rule.name}._keys`;
  const isStop = rule.kind === 'keep' && rule.keepMs === null;
  if (!(isStop || setsTimeMark(rule)) || problemWithName(`${root}.keep`) !== undefined) return;
  try {
    if ((await read(`${root}.keep`)) === undefined) return;
    await read(`${rule.name}.${LONG_AGO}`);
  } catch (error) {
    if (RetiredError.is(error) || (RefusedError.is(error) && error.status === 403)) return;
    throw error;
  }
  throw new BadInputError(
    `The idempotency keys of ${rule.name} and their mark are below ${root}, so a mark of ${rule.name} neither erases nor keeps them. Use the name ${root}. Nothing was retired.`,
  );
}
