import type { ServerResponse } from 'node:http';
import { TRACE_LIMITS } from '../../common/formats/trace.ts';

/** The number of successive delays after which a slow browser is dropped. */
const LATE_MAX = 30;

/** The browsers that receive a recording as server-sent events. */
export class Audience {
  readonly #late = new Map<ServerResponse, number>();
  readonly #onChange: (isAnybodyThere: boolean) => void;

  /**
   * Creates the audience.
   * @param onChange called when the first browser arrives, and when the last one has left.
   */
  constructor(onChange: (isAnybodyThere: boolean) => void) {
    this.#onChange = onChange;
  }

  /** Admits a browser, unless there are too many. */
  admit(response: ServerResponse): boolean {
    if (this.#late.size >= TRACE_LIMITS.pageClientsMax) return false;
    this.#late.set(response, 0);
    response.on('close', () => {
      this.#late.delete(response);
      if (this.#late.size === 0) this.#onChange(false);
    });
    if (this.#late.size === 1) this.#onChange(true);
    return true;
  }

  /**
   * Sends data to all browsers. One that does not keep up is dropped: it reconnects, and starts with the recent
   * events.
   */
  tell(data: unknown): void {
    const text = `data: ${JSON.stringify(data)}\n\n`;
    for (const [response, late] of this.#late) {
      const isLate = response.writableNeedDrain;
      this.#late.set(response, isLate ? late + 1 : 0);
      if (late >= LATE_MAX) response.destroy();
      else response.write(text);
    }
  }

  dismiss(): void {
    for (const response of this.#late.keys()) response.destroy();
  }
}
