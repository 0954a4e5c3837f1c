import { tellingOf } from '../drawing/telling.ts';
import { termsIn } from '../drawing/terms.ts';
import type { Player } from '../playing/player.ts';

/** Explains the words that the recording uses. */
export function Terms({ player }: { readonly player: Player }) {
  const history = player.history.value;
  const story = history.events.flatMap((event) => (event.type === 'explained' ? event.text : []));
  const told = tellingOf(history).map(({ text }) => text);
  const outcomes = history.events.flatMap((event) => (event.type === 'returned' ? event.outcome : []));
  return (
    <section class="terms" aria-labelledby="terms-title">
      <h2 id="terms-title">The words on this page</h2>
      <dl>
        {termsIn([...story, ...told, ...outcomes].join(' ')).map(({ word, meaning }) => (
          <div key={word}>
            <dt>{word}</dt>
            <dd>{meaning}</dd>
          </div>
        ))}
      </dl>
    </section>
  );
}
