import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { seriesIn } from '../../node/observe/series.ts';
import { problemOfPromtool } from '../promtool.ts';
import type { Site } from './site.ts';

/** The interval of the shipped `prometheus.yml`. */
const INTERVAL_SECONDS = 15;
const SCRAPES_PER_MINUTE = 60 / INTERVAL_SECONDS;
/** The seconds within an interval at which a Prometheus may happen to scrape. */
const OFFSETS = [0, 2, 4, 6, 8, 10, 12, 14];

/** The alerts on the speed and the free space of the machine. Here they would check the one that runs the tests. */
const OF_MACHINE = 'SteleWritesSlow|SteleCommitsVerySlow|SteleEventLoopLag|SteleDiskLow|SteleDiskFullSoon';
const FIRING = `ALERTS{alertstate="firing",alertname!~"${OF_MACHINE}"}`;

/** The clock of `promtool` begins at 0, so that is the time of a new set of backups. */
const LAST_SET = 'stele_backup_timestamp_seconds{job="backup",namespace="production"}';

/** The value of each series at one moment. */
type Scrape = ReadonlyMap<string, number>;

/** The alerts that a query must yield, some minutes after the last scrape. */
type Expectation = readonly [minutes: number, query: string, alerts: readonly string[]];

/**
 * Scrapes a site as Prometheus does, and lets `promtool` evaluate the rules on the scrapes. Each scrape stands for one
 * interval. To check a lasting state, the last one is repeated: counters then stand still, as in an idle cluster.
 *
 * The site is in the namespace `production`. Its first scrape lives on in `staging`, as a healthy cluster of the same name.
 */
export class Monitor {
  readonly #site: Site;
  readonly #rulesFile: string;
  /** The names in the rules, but for the histograms of speed. Other series would only slow `promtool` down. */
  readonly #used: ReadonlySet<string>;
  readonly #rising: RegExp | undefined;
  readonly #scrapes: Scrape[] = [];

  /** @param rising the counters that a lasting fault raises in each interval by as much as they have now. */
  constructor(site: Site, rulesFile: string, rising?: RegExp) {
    this.#rising = rising;
    this.#site = site;
    this.#rulesFile = rulesFile;
    this.#used = new Set(
      readFileSync(rulesFile, 'utf8')
        .match(/\w+/g)
        ?.filter((name) => !name.endsWith('_bucket')),
    );
  }

  async scrape(): Promise<void> {
    this.#scrapes.push(await this.#scrapeAll());
  }

  /** Lets time pass in which nothing changes. */
  hold(minutes: number): void {
    this.#scrapes.push(...repeatLast(this.#scrapes, minutes));
  }

  /**
   * Checks that these alerts fire within twelve minutes, and that they alone fire for the rest of an hour. That must
   * also hold if the targets that are down vanish, as deleted pods do, although no scrape fails then.
   */
  problemWithLasting(alerts: readonly string[]): string | undefined {
    const lasting = (names: readonly string[]): Expectation[] => [
      [12, `${FIRING} and ALERTS{alertname=~"${names.join('|')}"}`, names],
      ...[20, 30, 40, 50, 60].map((minutes): Expectation => [minutes, FIRING, names]),
    ];
    const problem = this.#problemWith(this.#scrapes, lasting(alerts), '1m', this.#rising);
    const others = alerts.filter((name) => name !== 'SteleScrapeFails');
    if (problem !== undefined || others.length === alerts.length) return problem;
    return this.#problemWith(this.#scrapes.map(withoutFailedTargets), lasting(others));
  }

  /** Checks that no alert fires any more, once the windows of the rules have passed. */
  problemWithRecovery(): string | undefined {
    return this.#problemWith(this.#scrapes, [[20, FIRING, []]]);
  }

  /** Checks that no alert has ever fired, or is about to. */
  problemWithQuiet(scrapes: readonly Scrape[] = this.#scrapes): string | undefined {
    return this.#problemWith(scrapes, [[20, `max_over_time(${FIRING}[1d])`, []]], `${INTERVAL_SECONDS}s`);
  }

  /** Scrapes every second during some work, and checks that no alert fires at any offset of the scrapes. */
  async problemsDuring(work: Promise<unknown>): Promise<string[]> {
    const seconds: Scrape[] = [];
    const isDone = work.then(() => true);
    const startedMs = performance.now();
    while (!(await Promise.race([isDone, sleep(500, false)]))) {
      const scrape = await this.#scrapeAll();
      // On a busy machine, one scrape stands for several seconds.
      while (seconds.length * 1_000 < performance.now() - startedMs) seconds.push(scrape);
    }
    const last = await this.#scrapeAll();
    return OFFSETS.flatMap((offset) => {
      const seen = seconds.filter((_, second) => second % INTERVAL_SECONDS === offset);
      const problem = this.problemWithQuiet([...this.#scrapes, ...seen, last]);
      return problem === undefined ? [] : `At an offset of ${offset} s: ${problem}`;
    });
  }

  async #scrapeAll(): Promise<Scrape> {
    const targets = await Promise.all([...this.#site.targets.keys()].map((id) => this.#scrapeOne(id)));
    return new Map([...targets.flat(), [LAST_SET, 0]]);
  }

  async #scrapeOne(id: string): Promise<[string, number][]> {
    const target = `job="stele",namespace="production",instance="${id}",pod="${id}"`;
    const text = await this.#site.page(id, '/metrics');
    const series = [...seriesIn(text ?? '')].flatMap(([key, value]): [string, number][] => {
      const [, name = '', labels] = /^(\w+)(?:\{(.*)\})?$/.exec(key) ?? [];
      return this.#used.has(name) || this.#rising?.test(key)
        ? [[`${name}{${labels === undefined ? target : `${labels},${target}`}}`, value]]
        : [];
    });
    return [[`up{${target}}`, Number(text !== undefined)], ...series];
  }

  /** @param evaluatedEvery a minute suffices for lasting states, and is quicker. */
  #problemWith(
    seen: readonly Scrape[],
    expectations: readonly Expectation[],
    evaluatedEvery = '1m',
    rising?: RegExp,
  ): string | undefined {
    const scrapes = [...seen, ...repeatLast(seen, Math.max(...expectations.map(([minutes]) => minutes)), rising)];
    const keys = new Set(seen.flatMap((scrape) => [...scrape.keys()]));
    const production = Array.from(keys, (series) => ({ series, values: valuesOf(series, scrapes) }));
    const staging = Array.from(seen[0] ?? [], ([series, value]) => ({
      series: series.replace('"production"', '"staging"'),
      values: `${value}+0x${scrapes.length}`,
    }));
    const test = {
      interval: `${INTERVAL_SECONDS}s`,
      input_series: [...production, ...staging],
      promql_expr_test: expectations.map(([minutes, query, alerts]) => ({
        expr: `group by (alertname, namespace) (${query})`,
        eval_time: `${(seen.length - 1) * INTERVAL_SECONDS + minutes * 60}s`,
        exp_samples: alerts.map((name) => ({ labels: `{alertname="${name}",namespace="production"}`, value: 1 })),
      })),
    };
    const content = { rule_files: [this.#rulesFile], evaluation_interval: evaluatedEvery, tests: [test] };
    return problemOfPromtool(['test', 'rules'], content);
  }
}

function repeatLast(scrapes: readonly Scrape[], minutes: number, rising?: RegExp): Scrape[] {
  const last: Scrape = scrapes.at(-1) ?? new Map();
  const times = (factor: number) =>
    new Map(Array.from(last, ([series, value]) => [series, rising?.test(series) ? factor * value : value]));
  return Array.from({ length: minutes * SCRAPES_PER_MINUTE }, (_, at) => (rising === undefined ? last : times(at + 2)));
}

function withoutFailedTargets(scrape: Scrape): Scrape {
  return new Map([...scrape].filter(([series, value]) => !series.startsWith('up{') || value === 1));
}

/** Writes a series in the notation of `promtool`. Prometheus marks a series as stale when a scrape lacks it. */
function valuesOf(series: string, scrapes: readonly Scrape[]): string {
  return scrapes.map((scrape, at) => scrape.get(series) ?? (scrapes[at - 1]?.has(series) ? 'stale' : '_')).join(' ');
}
