import { fromPool } from './kits/kit.ts';

/**
 * Runs one job at a time. As in p-queue, a job that had to wait starts in the async context of the job before it. The
 * first job always waits, for one that belongs to no request.
 */
export class Queue {
  readonly #jobs: (() => Promise<void>)[] = [];
  #isNew = true;

  readonly add = (job: () => unknown): Promise<unknown> =>
    new Promise((resolve, reject) => {
      this.#jobs.push(() => (async () => await job())().then(resolve, reject));
      if (this.#isNew) fromPool(() => this.#work());
      else if (this.#jobs.length === 1) void this.#work();
      this.#isNew = false;
    });

  async #work(): Promise<void> {
    for (; this.#jobs.length > 0; this.#jobs.shift()) await this.#jobs[0]?.();
  }
}
