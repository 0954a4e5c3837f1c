import type { Pulled } from '../../../common/formats/journal.ts';
import { isOfEpochs } from '../../../protocol/register.ts';
import type { SavedRegister } from '../../../store/restored-registers.ts';

/** Returns the registers of a page that a new cluster gets. A register without a proposal was never written. */
export function savedIn({ registers, sender: { epoch } }: Pulled): SavedRegister[] {
  return registers.flatMap(({ name, accepted, decided }) =>
    accepted === null || isOfEpochs(name) ? [] : [{ name, epoch, accepted, decided }],
  );
}
