import { Queue } from './queue.ts';

/** A promise that is resolved from outside. */
class Gate {
  open!: () => void;
  readonly opened = new Promise<void>((resolve) => {
    this.open = resolve;
  });
}

/** The work of the handlers. The first run waits at gates, so that a story decides the order of events and no clock. */
export class Bank {
  readonly begun = new Gate();
  readonly mayRespond = new Gate();
  readonly mayEnd = new Gate();
  readonly enqueue = new Queue().add;
  runs = 0;
  /** The number of handlers that have not ended. */
  running = 0;
  /** Whether a handler has thrown the reason of its signal. */
  hasStopped = false;
  readonly #together: number;

  /** @param together the number of runs that wait for each other at the start. */
  constructor(together = 1) {
    this.#together = together;
  }

  readonly work = async (reading: unknown): Promise<string> => {
    const body = await reading;
    this.runs += 1;
    if (this.runs < this.#together) await this.begun.opened;
    else this.begun.open();
    if (this.runs === 1) await this.mayRespond.opened;
    const text = Buffer.isBuffer(body) ? body.toString() : JSON.stringify(body ?? '');
    return `paid ${/amount\D+(\d+)/.exec(text)?.[1]}`;
  };

  readonly linger = (): Promise<void> => this.mayEnd.opened;

  readonly track = <Result>(handling: Promise<Result>): Promise<Result> => {
    const end = (outcome: unknown) => {
      this.hasStopped ||= outcome instanceof DOMException && outcome.name === 'AbortError';
      this.running -= 1;
    };
    this.running += 1;
    handling.then(end, end);
    return handling;
  };

  openAll(): this {
    this.mayRespond.open();
    this.mayEnd.open();
    return this;
  }
}
