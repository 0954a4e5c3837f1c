import { getHeapSpaceStatistics, setFlagsFromString } from 'node:v8';
import { every } from '../common/timing/timers.ts';

/*
 * Bounds the heap of a member's process. A member keeps about 20 MiB alive, but on a machine with much memory V8 lets
 * the heap of a busy member grow to ten times that. Most flags of V8 must not change while it runs. V8 reads these
 * whenever it plans a collection.
 */

/** The growth of the heap past its live objects before the next major collection. */
export const GROWTH_FLAG = '--heap-growing-percent';
const GROWTH_PERCENT = 100;

/** Lets buffers count towards that growth. By themselves, large values start several major collections a second. */
export const BUFFERS_FLAG = '--external-memory-accounted-in-global-limit';

/** How full the young generation gets before the next minor collection. */
export const TRIGGER_FLAG = '--minor-gc-task-trigger';
const TRIGGER_DEFAULT_PERCENT = 80;
/** The most that is used of each half of the young generation. */
const YOUNG_BYTES_MAX = 20 * 1_048_576;
const CHECK_INTERVAL_MS = 250;

/** Sets the bounds, but leaves the young generation alone if the operator has chosen its size. */
export function boundHeap(): void {
  setFlagsFromString(`${GROWTH_FLAG}=${GROWTH_PERCENT}`);
  setFlagsFromString(BUFFERS_FLAG);
  if (!/semi[-_]space[-_]size/.test([process.env.NODE_OPTIONS, ...process.execArgv].join(' '))) boundYoungGeneration();
}

/** Its capacity cannot be limited once V8 runs, so the trigger follows it. Pages that are never used take no memory. */
export function boundYoungGeneration(): void {
  let percent = TRIGGER_DEFAULT_PERCENT;
  const adjust = () => {
    const wanted = Math.min(TRIGGER_DEFAULT_PERCENT, Math.ceil((100 * YOUNG_BYTES_MAX) / youngCapacityBytes()));
    if (wanted !== percent) setFlagsFromString(`${TRIGGER_FLAG}=${wanted}`);
    percent = wanted;
  };
  // A failure costs only memory.
  every(CHECK_INTERVAL_MS, adjust, () => undefined);
}

function youngCapacityBytes(): number {
  const young = getHeapSpaceStatistics().find((space) => space.space_name === 'new_space');
  return young === undefined ? 0 : young.space_used_size + young.space_available_size;
}
