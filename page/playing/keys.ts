import { view } from '../parts/view.ts';
import type { Player } from './player.ts';

/** Keys of a field or a button are its own. The steps of the timeline are events, so it shares the keys of the page. */
const FIELDS = 'input:not(.scrubber input), select, textarea';

/** Listens for the keys that the help lists. @returns a function that ends it. */
export function listenForKeys(player: Player): () => void {
  const does: Readonly<Record<string, () => void>> = {
    ' ': () => player.toggle(),
    ArrowLeft: () => player.step(-1),
    ArrowRight: () => player.step(1),
    '[': () => player.slow(2),
    ']': () => player.slow(0.5),
    l: () => player.follow(),
    Escape: () => {
      view.selected.value = undefined;
    },
    '?': () => {
      view.isHelpOpen.value = true;
    },
  };
  const listen = (event: KeyboardEvent) => {
    if (event.ctrlKey || event.metaKey || event.altKey) return;
    if (isOwnKey(event)) return;
    const key = event.key.length === 1 ? event.key.toLowerCase() : event.key;
    if (does[key] === undefined) return;
    event.preventDefault();
    does[key]();
  };
  addEventListener('keydown', listen);
  return () => removeEventListener('keydown', listen);
}

function isOwnKey({ key, target }: KeyboardEvent): boolean {
  const isIn = (selector: string) => target instanceof Element && target.closest(selector) !== null;
  if (isIn('dialog')) return true;
  return key !== 'Escape' && (isIn(FIELDS) || (key === ' ' && isIn('button, summary, [role=button]')));
}
