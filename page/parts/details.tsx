import { useLayoutEffect } from 'preact/hooks';
import { nameOf } from '../drawing/wording.ts';
import type { Player } from '../playing/player.ts';
import type { RecordedEvent } from '../recording.ts';
import { type Selected, view } from './view.ts';

type Fields = readonly (readonly [name: string, value: unknown])[];

/** Shows the true fields of what the reader clicked on. */
export function Details({ player }: { readonly player: Player }) {
  const selected = view.selected.value;
  useLayoutEffect(() => selected && returnFocusTo(document.activeElement), [selected]);
  if (selected === undefined) return null;
  const close = () => {
    view.selected.value = undefined;
  };
  return (
    <section class="details" aria-label="Details">
      <header>
        <h2>{selected.type === 'member' ? `Member ${selected.id}` : titleOf(selected.event)}</h2>
        <button type="button" class="icon" aria-label="Close the details" onClick={close}>
          <svg viewBox="0 0 16 16" aria-hidden="true">
            <path d="M4 4l8 8M12 4l-8 8" />
          </svg>
        </button>
      </header>
      <dl>
        {fieldsOf(selected, player).map(([name, value]) => (
          <div key={name}>
            <dt>{name}</dt>
            <dd>{value === null || value === '' ? '–' : String(value)}</dd>
          </div>
        ))}
      </dl>
    </section>
  );
}

/** Returns a function that gives the focus back to what opened the details, if it was inside them. */
function returnFocusTo(opener: Element | null): () => void {
  return () => {
    const focused = document.activeElement;
    if (focused === document.body || focused?.closest('.details')) (opener as HTMLElement | null)?.focus();
  };
}

function titleOf(event: RecordedEvent): string {
  return event.type === 'sent'
    ? `Message: ${nameOf(event.message)}`
    : `Event: ${event.type === 'chosen' ? 'decided' : event.type}`;
}

function fieldsOf(selected: Selected, player: Player): Fields {
  if (selected.type === 'event') return fieldsOfEvent(selected.event);
  const member = player.frame.value.members.find(({ id }) => id === selected.id);
  if (member === undefined) return [['state', 'not a member at this moment']];
  const { condition, reason, takesWrites, held } = member;
  const counts = player.frame.value.counts[selected.id];
  return [
    ['state', reason === undefined ? condition : `${condition}: ${reason}`],
    ['takes the writes', takesWrites ? 'yes' : 'no'],
    ['register', player.register.value ?? null],
    ['promised', held?.promised ?? null],
    ['accepted', held?.accepted ? `${held.accepted.value} at ballot ${held.accepted.ballot}` : null],
    ['knows it as decided', held?.decided ? 'yes' : 'no'],
    ...Object.entries(counts ?? {}).map(
      ([name, count]) => [COUNTS[name] ?? name, count?.toLocaleString('en') ?? 'not known'] as const,
    ),
  ];
}

const COUNTS: Readonly<Record<string, string>> = {
  writesPerSecond: 'writes per second',
  readsPerSecond: 'reads per second',
  commitsPerSecond: 'commits per second',
  registers: 'registers on its disk',
  behindCommits: 'commits behind',
};

function fieldsOfEvent(event: RecordedEvent): Fields {
  if (event.type !== 'sent') {
    return Object.entries(event).flatMap(([name, value]) => (name === 'type' ? [] : [[name, plain(value)] as const]));
  }
  const { from, to, atMs, message } = event;
  const { fields, type, ...said } = message;
  return [['from', from], ['to', to], ...Object.entries({ ...said, ...fields }), ['sent', `${atMs.toFixed(3)} ms`]];
}

function plain(value: unknown): unknown {
  return typeof value === 'object' && value !== null ? JSON.stringify(value) : value;
}
