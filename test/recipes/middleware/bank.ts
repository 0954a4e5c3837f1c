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
  runs = 0;

  readonly work = async (reading: unknown): Promise<string> => {
    const body = await reading;
    this.runs += 1;
    this.begun.open();
    if (this.runs === 1) await this.mayRespond.opened;
    const text = Buffer.isBuffer(body) ? body.toString() : JSON.stringify(body ?? '');
    return `paid ${/amount\D+(\d+)/.exec(text)?.[1]}`;
  };

  readonly linger = (): Promise<void> => this.mayEnd.opened;

  openAll(): this {
    this.mayRespond.open();
    this.mayEnd.open();
    return this;
  }
}
