import type { RecordedEvent } from '../recording.ts';
import { crc32 } from './zlib.ts';

/** Sums up a run in eight hex digits. Equal seeds and scenarios have equal ones, wherever they run. */
export function hashOf(events: readonly RecordedEvent[]): string {
  const text = events.map((event) => JSON.stringify(event)).join('\n');
  return crc32(new TextEncoder().encode(text)).toString(16).padStart(8, '0');
}
