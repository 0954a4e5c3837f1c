import { vi } from 'vitest';
import type { Announcing } from '../../../src/common/ports.ts';

/** An announcer that only records its calls. */
export const recordingAnnouncer = () => ({
  onChosen: vi.fn<Announcing['onChosen']>(),
  onTold: vi.fn<Announcing['onTold']>(),
  onFound: vi.fn<Announcing['onFound']>(),
  onWon: vi.fn<Announcing['onWon']>(),
});
