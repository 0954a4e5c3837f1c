import { readFileSync } from 'node:fs';
import { seriesIn } from '../../observe/series.ts';
import { problemOfPromtool } from '../promtool.ts';
import type { Site } from './site.ts';

/** The interval of the shipped `prometheus.yml`. */
const INTERVAL_SECONDS = 15;
const SCRAPES_PER_MINUTE = 60 / INTERVAL_SECONDS;

/** The alerts on the speed and the free space of the machine. Here they would judge the one that runs the tests. */
const OF_MACHINE = 'SteleWritesSlow|SteleCommits(Very)?Slow|SteleEventLoopLag|SteleDiskLow|SteleDiskFullSoon';
const FIRING = `ALERTS{alertstate="firing",alertname!~"${OF_MACHINE}"}`;

/** The value of each series at one moment. */
type Scrape = ReadonlyMap<string, number>;

/** The alerts that a query must yield, some minutes after the last scrape. */
type Expectation = readonly [minutes: number, query: string, alerts: readonly string[]];

/**
 * Scrapes a site as Prometheus does, and lets `promtool` evaluate the rules on the scrapes. Each scrape stands for one
 * interval. To judge a lasting state, the last one is repeated: counters then stand still, as in an idle cluster.
 */
export class Monitor {
  readonly #site: Site;
  readonly #rulesFile: string;
  /** The names in the rules, but for the histograms of speed. Other series would only slow `promtool` down. */
  readonly #used: ReadonlySet<string>;
  readonly #scrapes: Scrape[] = [];

  constructor(site: Site, rulesFile: string) {
    this.#site = site;
    this.#rulesFile = rulesFile;
    this.#used = new Set(
      readFileSync(rulesFile, 'utf8')
        .match(/\w+/g)
        ?.filter((name) => !name.endsWith('_bucket')),
    );
  }

  async scrape(): Promise<void> {
    const targets = await Promise.all([...this.#site.targets.keys()].map((id) => this.#scrapeOne(id)));
    this.#scrapes.push(new Map(targets.flat()));
  }

  /** Lets time pass in which nothing changes. */
  hold(minutes: number): void {
    this.#scrapes.push(...this.#repeated(minutes));
  }

  /** Checks that these alerts fire within twelve minutes, and that they alone fire for the rest of an hour. */
  problemWithLasting(alerts: readonly string[]): string | undefined {
    const soon: Expectation = [12, `${FIRING} and ALERTS{alertname=~"${alerts.join('|')}"}`, alerts];
    return this.#problemWith([soon, ...[20, 30, 40, 50, 60].map((minutes): Expectation => [minutes, FIRING, alerts])]);
  }

  /** Checks that no alert fires any more, once the windows of the rules have passed. */
  problemWithRecovery(): string | undefined {
    return this.#problemWith([[20, FIRING, []]]);
  }

  /** Checks that no alert has ever fired, or is about to. */
  problemWithQuiet(): string | undefined {
    return this.#problemWith([[20, `max_over_time(${FIRING}[1d])`, []]], `${INTERVAL_SECONDS}s`);
  }

  async #scrapeOne(id: string): Promise<[string, number][]> {
    const target = `job="stele",instance="${id}"`;
    const text = await this.#site.page(id, '/metrics');
    const series = [...seriesIn(text ?? '')].flatMap(([key, value]): [string, number][] => {
      const [, name = '', labels] = /^(\w+)(?:\{(.*)\})?$/.exec(key) ?? [];
      return this.#used.has(name) ? [[`${name}{${labels === undefined ? target : `${labels},${target}`}}`, value]] : [];
    });
    return [[`up{${target}}`, Number(text !== undefined)], ...series];
  }

  #repeated(minutes: number): Scrape[] {
    return Array.from({ length: minutes * SCRAPES_PER_MINUTE }, () => this.#scrapes.at(-1) ?? new Map());
  }

  /** @param evaluatedEvery a minute suffices for lasting states, and is quicker. */
  #problemWith(expectations: readonly Expectation[], evaluatedEvery = '1m'): string | undefined {
    const scrapes = [...this.#scrapes, ...this.#repeated(Math.max(...expectations.map(([minutes]) => minutes)))];
    const keys = new Set(this.#scrapes.flatMap((scrape) => [...scrape.keys()]));
    const test = {
      interval: `${INTERVAL_SECONDS}s`,
      input_series: Array.from(keys, (series) => ({ series, values: valuesOf(series, scrapes) })),
      promql_expr_test: expectations.map(([minutes, query, alerts]) => ({
        expr: `group by (alertname) (${query})`,
        eval_time: `${(this.#scrapes.length - 1) * INTERVAL_SECONDS + minutes * 60}s`,
        exp_samples: alerts.map((name) => ({ labels: `{alertname="${name}"}`, value: 1 })),
      })),
    };
    const content = { rule_files: [this.#rulesFile], evaluation_interval: evaluatedEvery, tests: [test] };
    return problemOfPromtool(['test', 'rules'], content);
  }
}

/** Writes a series in the notation of `promtool`. Prometheus marks a series as stale when a scrape lacks it. */
function valuesOf(series: string, scrapes: readonly Scrape[]): string {
  return scrapes.map((scrape, at) => scrape.get(series) ?? (scrapes[at - 1]?.has(series) ? 'stale' : '_')).join(' ');
}
