import { StoreFailedError } from '../../../common/contract/errors.ts';
import { causeOf } from '../../../store/failures.ts';
import { isErrno } from '../../../store/sqlite/codes.ts';

/** The errors of a full or failing disk. */
const OF_DISKS = ['ENOSPC', 'EDQUOT', 'EFBIG', 'EIO', 'EROFS'];

/**
 * Explains an error of the disk that a command writes to. Returns any other error unchanged.
 * @param left describes what exists now.
 */
export function diskFailure(what: string, error: unknown, left: string): unknown {
  if (!isErrno(error) || !OF_DISKS.includes(error.code)) return error;
  const { cause, next } = causeOf(error);
  return new StoreFailedError(
    `${what} could not be written: ${cause}. ${left} ${next}, and run the command again.`,
    error,
  );
}
