import { BadInputError } from '../common/contract/errors.ts';
import { whileLocked } from './check.ts';
import { openFailure } from './failures.ts';
import { requireOwner } from './files.ts';
import { findStore } from './open.ts';
import { flagsOf, type Placement, readPlacement, writePlacement } from './placement.ts';
import { requireDrivers } from './sqlite/driver.ts';

/**
 * Records another placement for the store of a stopped member.
 * @throws BadInputError if that is a change, and the loss is not accepted; otherwise as `verifyStore`.
 */
export async function assignStore(
  dataDir: string,
  wanted: Placement,
  acceptsLoss: boolean,
): Promise<{ member: string }> {
  requireDrivers();
  const file = await findStore(dataDir);
  try {
    await requireOwner(file, `stele assign ${dataDir} ${flagsOf(wanted)}`);
    return await whileLocked(file, async ({ stored: { storeId, member } }) => {
      const recorded = await readPlacement(dataDir, storeId);
      const before = recorded ? flagsOf(recorded) : 'a prefix that is not recorded';
      if (before !== flagsOf(wanted) && !acceptsLoss) {
        throw new BadInputError(
          `This moves the store of ${member} from ${before} to ${flagsOf(wanted)}. Whatever serves its names in the old place lacks its registers, and it lacks those that were decided in the new place: both can be won again. Nothing was changed. To go on, add --accept-loss.`,
        );
      }
      await writePlacement(dataDir, storeId, wanted);
      return { member };
    });
  } catch (error) {
    throw await openFailure(error, file);
  }
}
