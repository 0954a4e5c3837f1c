import { asError } from '../../common/thrown.ts';
import type { Wiring } from './wiring.ts';

/**
 * Records the placement of a store once its member takes part there: a start with a mistyped prefix binds it to nothing.
 * A failure stops nothing, and the next start tries again.
 */
export function recordPlacement({ member, endings }: Wiring, record: () => Promise<void>): void {
  const onFailure = (error: unknown) =>
    member.report(`The prefix could not be recorded beside the store: ${asError(error).message}`);
  const unsubscribe = member.subscribe(({ type }) => {
    if (member.state !== 'serving' || (type !== 'committed' && member.current.readiness.failing.length > 0)) return;
    unsubscribe();
    const recording = record().catch(onFailure);
    endings.push(() => recording);
  });
}
