import type { Player } from '../playing/player.ts';
import type { RecordedEvent } from '../recording.ts';
import { Actions } from './actions.tsx';
import { type Selected, view } from './view.ts';

type Fields = readonly (readonly [name: string, value: unknown])[];

/** Shows the true fields of what the reader clicked on, and what can be done to it. */
export function Details({ player }: { readonly player: Player }) {
  const selected = view.selected.value;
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
      {selected.type === 'member' && <Actions player={player} target={selected.id} />}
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

function titleOf(event: RecordedEvent): string {
  return event.type === 'sent' ? `Message: ${event.message.type}` : `Event: ${event.type}`;
}

function fieldsOf(selected: Selected, player: Player): Fields {
  if (selected.type === 'event') return fieldsOfEvent(selected.event);
  const member = player.frame.value.members.find(({ id }) => id === selected.id);
  if (member === undefined) return [['state', 'not a member at this moment']];
  const { stage, reason, takesWrites, held } = member;
  const counts = player.frame.value.counts[selected.id];
  return [
    ['state', reason === undefined ? stage : `${stage}: ${reason}`],
    ['takes the writes', takesWrites ? 'yes' : 'no'],
    ['register', player.register.value ?? null],
    ['promised', held?.promised ?? null],
    ['accepted', held?.accepted ? `${held.accepted.value} in round ${held.accepted.ballot}` : null],
    ['knows it as chosen', held?.decided ? 'yes' : 'no'],
    ...Object.entries(counts ?? {}).map(
      ([name, count]) => [COUNTS[name] ?? name, count?.toLocaleString('en') ?? 'unknown'] as const,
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
