import { signal } from '@preact/signals';
import type { RecordedEvent } from '../recording.ts';

/** What the reader has clicked on. */
export type Selected =
  { readonly type: 'member'; readonly id: string } | { readonly type: 'event'; readonly event: RecordedEvent };

/** What the reader has chosen to see. */
export const view = {
  selected: signal<Selected | undefined>(undefined),
  /** The member whose events the feed tells; undefined for all. */
  member: signal<string | undefined>(undefined),
  picture: signal<'stones' | 'order'>('stones'),
  isHelpOpen: signal(false),
  isNarrow: signal(false),
  isStill: signal(false),
  /** A sentence about what the reader did last. */
  notice: signal<string | undefined>(undefined),
};

/** Follows the width of the window and the reader's wish for less motion. */
export function followMedia(): void {
  const follow = (query: string, into: { value: boolean }) => {
    const media = matchMedia(query);
    const take = () => {
      into.value = media.matches;
    };
    media.addEventListener('change', take);
    take();
  };
  follow('(max-width: 640px)', view.isNarrow);
  follow('(prefers-reduced-motion: reduce)', view.isStill);
}
