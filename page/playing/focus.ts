import { type History, registerOf } from '../drawing/history.ts';

/** When a recording begins and ends to tell of a register. */
export interface Span {
  readonly register: string;
  readonly fromMs: number;
  readonly toMs: number;
}

/** Finds the registers of a recording, in the order in which they begin. */
export function spansOf({ events }: History): readonly Span[] {
  const spans = new Map<string, { register: string; fromMs: number; toMs: number }>();
  for (const event of events) {
    const register = registerOf(event);
    // A finding tells of the past, and must not draw the picture away from the present.
    if (register === undefined || event.type === 'found') continue;
    const span = spans.get(register);
    if (span === undefined) spans.set(register, { register, fromMs: event.atMs, toMs: event.atMs });
    else span.toMs = event.atMs;
  }
  return [...spans.values()];
}

/**
 * Chooses the register to look at, unless the reader has. Writes overlap, so it stays with one until that has ended.
 * @param current the register that was looked at before.
 */
export function focusAt(spans: readonly Span[], atMs: number, current: string | undefined): string | undefined {
  const begun = spans.filter(({ fromMs }) => fromMs <= atMs);
  const stays = begun.some(({ register, toMs }) => register === current && toMs > atMs);
  if (stays) return current;
  const latest = begun.reduce<Span | undefined>((best, span) => {
    return best === undefined || Math.min(span.toMs, atMs) >= Math.min(best.toMs, atMs) ? span : best;
  }, undefined);
  return latest?.register;
}
