import { trimmed } from '../../src/common/formats/recording.ts';
import type { RecordedEvent, RecordingHeader } from '../recording.ts';
import type { Action, Source } from '../source.ts';
import { TOKEN, WITH_TOKEN } from './access.ts';

/** What the server sends first. */
interface Greeting {
  readonly header: RecordingHeader;
  /** Whether the server would do anything to the cluster. */
  readonly mayAct: boolean;
  readonly eventsMax: number;
}

/**
 * Opens the recording of the cluster that this page came from.
 * @returns a source once the server has said what there is. Rejects if there is no such server, or it refuses.
 */
export function openLive(): Promise<Source> {
  const stream = new EventSource(`events?token=${encodeURIComponent(TOKEN)}`);
  return new Promise((resolve, reject) => {
    stream.addEventListener('error', () => {
      // Otherwise the browser tries again by itself.
      if (stream.readyState === EventSource.CLOSED) reject(new Error('No cluster serves this page.'));
    });
    stream.addEventListener(
      'greeting',
      (greeting: MessageEvent<string>) => resolve(new LiveSource(stream, JSON.parse(greeting.data) as Greeting)),
      { once: true },
    );
  });
}

class LiveSource implements Source {
  readonly header: RecordingHeader;
  readonly #mayAct: boolean;
  readonly #listeners = new Set<() => void>();
  #events: RecordedEvent[] = [];

  constructor(stream: EventSource, { header, mayAct, eventsMax }: Greeting) {
    this.header = header;
    this.#mayAct = mayAct;
    // The server begins again with what it has kept.
    stream.addEventListener('greeting', () => {
      this.#events = [];
    });
    stream.addEventListener('message', (message: MessageEvent<string>) => {
      this.#events.push(...(JSON.parse(message.data) as RecordedEvent[]));
      if (this.#events.length > eventsMax) this.#events = trimmed(this.#events, eventsMax * 0.8);
      for (const listener of this.#listeners) listener();
    });
  }

  get events(): readonly RecordedEvent[] {
    return this.#events;
  }

  get actions(): readonly Action[] {
    if (!this.#mayAct) return [];
    const members = this.#events.findLast((event) => event.type === 'members')?.members ?? this.header.members;
    return [{ type: 'write', label: 'Write' }, ...members.flatMap(actionsOn)];
  }

  onMore(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  async act(action: Action): Promise<void> {
    const headers = { 'content-type': 'application/json', ...WITH_TOKEN };
    const answer = await fetch('act', { method: 'POST', headers, body: JSON.stringify(action) });
    if (!answer.ok) throw new Error(await answer.text());
  }
}

function actionsOn(target: string): Action[] {
  return [
    { type: 'kill', label: `Kill ${target}`, target },
    { type: 'restart', label: `Start ${target} again`, target },
    { type: 'pause', label: `Pause ${target}`, target },
    { type: 'resume', label: `Resume ${target}`, target },
    { type: 'cut', label: `Cut ${target} off`, target },
    { type: 'heal', label: `Connect ${target} again`, target },
  ];
}
