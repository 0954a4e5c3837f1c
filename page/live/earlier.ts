import { signal } from '@preact/signals';
import type { EarlierRegisters } from '../../src/common/formats/recording.ts';
import { WITH_TOKEN } from './access.ts';

/** The registers that were decided before the page was opened; undefined until the server has listed them. */
export const earlier = signal<EarlierRegisters | undefined>(undefined);

/** Asks for those registers. Call it before watching, or members report the page's own reads to it. */
export async function loadEarlier(): Promise<void> {
  await fetch('earlier', { headers: WITH_TOKEN })
    .then(async (answer) => {
      earlier.value = (await answer.json()) as EarlierRegisters;
    })
    // No cluster serves this page to this reader, as `openLive` finds out.
    .catch(() => undefined);
}
