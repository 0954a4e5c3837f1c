import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { ROOT } from '../../docs/page.ts';
import { kubectl } from './fake-kubectl.ts';
import { FakeSite } from './fake-site.ts';
import { stele } from './fake-stele.ts';
import { type Procedure, prepare } from './procedures.ts';
import { type Ended, type Fault, type Performer, Stage } from './stage.ts';

export const SCRIPTS = join(ROOT, 'deploy/kubernetes');

/** A procedure on a site of its own. */
export class Rehearsal {
  readonly #stage = new Stage();
  readonly #site = new FakeSite(this.#stage.directory);
  readonly #procedure: Procedure;
  readonly #before: ReturnType<FakeSite['summary']>;
  readonly #files: readonly string[];

  private constructor(procedure: Procedure) {
    this.#procedure = procedure;
    cpSync(SCRIPTS, join(this.#stage.directory, 'kubernetes'), { recursive: true });
    prepare(this.#site);
    this.#site.settle();
    procedure.given?.(this.#site);
    this.#before = this.#site.summary();
    this.#files = this.#site.storeFiles().filter((file) => !file.includes(`"${procedure.drops}"`));
  }

  static async of<Result>(procedure: Procedure, steps: (rehearsal: Rehearsal) => Promise<Result>): Promise<Result> {
    const rehearsal = new Rehearsal(procedure);
    return await steps(rehearsal).finally(() => rehearsal.#stage.remove());
  }

  fingerprint(): string {
    return this.#site.fingerprint();
  }

  /**
   * Runs the script, and checks that it has harmed nothing. Without a fault, or if it succeeds, its end must be right.
   * @param inPlaceOfStele carries out the calls of `stele` for which it returns something.
   */
  async run(fault?: Fault, inPlaceOfStele?: (...call: Parameters<Performer>) => string | undefined): Promise<Ended> {
    const { command, end, upMin = 0 } = this.#procedure;
    const site = this.#site;
    let fewestUp = Number.POSITIVE_INFINITY;
    const perform: Performer = (call) => {
      site.settle();
      const reply = call.program === 'kubectl' ? kubectl(site, call) : (inPlaceOfStele?.(call) ?? stele(site, call));
      // A pod that was deleted is still away.
      fewestUp = Math.min(fewestUp, site.runningVoters.length);
      return reply;
    };
    const ended = await this.#stage.run(`kubernetes/${command}`.split(' '), perform, fault);
    const story = `${JSON.stringify(fault) ?? 'Without a fault'}\n${ended.said}`;
    const after = site.summary();
    expect(Math.min(fewestUp, site.runningVoters.length), story).toBeGreaterThanOrEqual(upMin);
    expect(site.storeFiles(), story).toEqual(expect.arrayContaining([...this.#files]));
    if (end instanceof RegExp) {
      expect(after, story).toEqual(this.#before);
      expect(ended.code, story).toBeGreaterThan(0);
      if (fault === undefined) expect(ended.said).toMatch(end);
    } else if (fault === undefined || ended.code === 0) {
      expect({ code: ended.code, ...after }, story).toMatchObject({ code: 0, ...end });
    }
    return ended;
  }
}
