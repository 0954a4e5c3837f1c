import { trimmed } from '../../src/common/formats/recording.ts';
import { historyOf } from '../drawing/history.ts';
import type { Answer, RecordedEvent, RecordingHeader } from '../recording.ts';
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

/** The server sends numbers every second. After this time without any, the connection counts as lost. */
const SILENT_MS = 5_000;
const ACTIONS: Source['actions'] = ['write', 'read', 'kill', 'restart', 'pause', 'resume', 'cut', 'heal'];

class LiveSource implements Source {
  readonly header: RecordingHeader;
  readonly #mayAct: boolean;
  readonly #listeners = new Set<() => void>();
  #events: RecordedEvent[] = [];
  #heard = new Date();
  #silence: ReturnType<typeof setTimeout> | undefined;
  /** The events while the connection is lost: they end with every member silent. */
  #whileLost: readonly RecordedEvent[] | undefined;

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
      this.#heard = new Date();
      this.#whileLost = undefined;
      clearTimeout(this.#silence);
      this.#silence = setTimeout(() => this.#lose(), SILENT_MS);
      this.#notify();
    });
    stream.addEventListener('error', () => this.#lose());
  }

  get events(): readonly RecordedEvent[] {
    return this.#whileLost ?? this.#events;
  }

  get lostSince(): Date | undefined {
    return this.#whileLost && this.#heard;
  }

  get actions(): Source['actions'] {
    return this.#mayAct ? ACTIONS : [];
  }

  onMore(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  async act(action: Action): Promise<Answer | undefined> {
    const headers = { 'content-type': 'application/json', ...WITH_TOKEN };
    const reply = await fetch('act', { method: 'POST', headers, body: JSON.stringify(action) }).catch(() => {
      throw new Error('“stele dev” did not answer, so the page cannot tell what became of this.');
    });
    if (!reply.ok) throw new Error(await reply.text());
    return ((await reply.json()) as { answer?: Answer }).answer;
  }

  #lose(): void {
    if (this.#whileLost !== undefined) return;
    const atMs = historyOf(this.#events).endMs + 1;
    const members = new Set(this.#events.flatMap((event) => (event.type === 'state' ? event.member : [])));
    const silences = Array.from(members, (member) => ({ atMs, type: 'state', member, state: 'silent' }) as const);
    this.#whileLost = [...this.#events, ...silences];
    this.#notify();
  }

  #notify(): void {
    for (const listener of this.#listeners) listener();
  }
}
