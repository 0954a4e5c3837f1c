import { resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { InvalidArgumentError, Option } from 'commander';
import type { SystemId } from './gather.ts';

const ROOT = new URL('../../', import.meta.url);

/** The options of all benchmarks beside peers. */
export interface CommonOptions {
  readonly inFlight?: readonly number[];
  readonly seconds?: number;
  readonly rounds?: number;
  readonly quick: boolean;
  readonly natsServer: string;
  readonly stele: string;
  readonly work?: string;
  readonly out: string;
}

/** The options of the benchmarks that compare systems. */
export interface SystemOptions<Part extends string> {
  readonly only: readonly SystemId[];
  readonly parts: readonly Part[];
  readonly warm?: number;
}

/** The durations and sizes of the measurements. */
export interface Extent {
  readonly inFlight: readonly number[];
  readonly seconds: number;
  readonly rounds: number;
  readonly warmupSeconds: number;
}

const FULL: Extent = { inFlight: [1, 16, 64, 256, 1_024], seconds: 3, rounds: 3, warmupSeconds: 1 };
const QUICK: Extent = { inFlight: [1, 64, 1_024], seconds: 0.8, rounds: 1, warmupSeconds: 0.4 };
const WARM_SECONDS = 5;

/** Returns how long a system gets a load before it is measured under that load. */
export function warmSecondsOf({ warm, quick }: { readonly warm?: number; readonly quick: boolean }): number {
  return warm ?? (quick ? 0 : WARM_SECONDS);
}

/** @param full what a run that is not a quick one has other than most benchmarks. */
export function extentOf({ inFlight, seconds, rounds, quick }: CommonOptions, full: Partial<Extent> = {}): Extent {
  const usual = quick ? QUICK : { ...FULL, ...full };
  return {
    inFlight: inFlight ?? usual.inFlight,
    seconds: seconds ?? usual.seconds,
    rounds: rounds ?? usual.rounds,
    warmupSeconds: usual.warmupSeconds,
  };
}

/**
 * @param results the directory of the results, below `bench/results`.
 * @param full as in `extentOf`.
 */
export function commonOptions(results: string, full: Partial<Extent> = {}): Option[] {
  const { inFlight, seconds, rounds, warmupSeconds } = { ...FULL, ...full };
  const path = (relative: string) => fileURLToPath(new URL(relative, ROOT));
  return [
    new Option('--in-flight <list>', `requests in flight (default: ${inFlight}; quick: ${QUICK.inFlight})`).argParser(
      wholeNumbers(1),
    ),
    new Option(
      '--seconds <n>',
      `how long each turn is measured, after ${warmupSeconds} s that do not count (default: ${seconds})`,
    ).argParser(secondsOf),
    new Option('--rounds <n>', `how often each system has its turn (default: ${rounds})`).argParser(one),
    new Option('--quick', 'one short round, which shows only that all works').default(false),
    new Option('--nats-server <path>', 'which nats-server to start, for stele and for JetStream')
      .argParser(programPath)
      .env('STELE_BENCH_NATS_SERVER')
      .default('nats-server'),
    new Option('--stele <path>', 'the main.js of the build of stele to measure')
      .argParser(programPath)
      .default(path('dist/cli/main.js'), 'dist/cli/main.js'),
    new Option('--work <directory>', 'where the systems keep their data: a real disk').env('STELE_BENCH_WORK'),
    new Option('--out <directory>', 'where the results go').default(
      path(`bench/results/${results}`),
      `bench/results/${results}`,
    ),
  ];
}

/** Makes the options of the benchmarks that compare systems. */
export function systemOptions(systems: readonly string[], parts: readonly string[]): Option[] {
  return [
    new Option('--parts <list>', `some of ${parts.join(', ')}`).argParser(words(parts)).default(parts, 'all'),
    new Option(
      '--warm <seconds>',
      `how long a system gets each load before it is measured (default: ${WARM_SECONDS}; quick: none)`,
    ).argParser(secondsOf),
    new Option('--only <systems>', `some of ${systems.join(', ')}`).argParser(words(systems)).default(systems, 'all'),
    beforeOption(),
    etcdOption(),
  ];
}

export function beforeOption(where = 'in the same turns'): Option {
  return new Option('--before <main.js>', `an earlier build of stele, to measure ${where}`).argParser(programPath);
}

export function etcdOption(): Option {
  return new Option('--etcd <path>', 'which etcd to start')
    .argParser(programPath)
    .env('STELE_BENCH_ETCD')
    .default('etcd');
}

/** Parses the path of a program, or its bare name. The servers start in another directory, where a relative path leads elsewhere. */
export function programPath(text: string): string {
  return text.includes('/') ? resolve(text) : text;
}

/** Parses whole numbers with commas between them. */
export function wholeNumbers(min: number): (text: string) => number[] {
  return (text) => {
    const list = text.split(',').map(Number);
    if (list.every((n) => Number.isSafeInteger(n) && n >= min)) return list;
    throw new InvalidArgumentError(`It must be one whole number from ${min}, or several with commas between them.`);
  };
}

/** Parses numbers above 0 with commas between them. */
export function positiveNumbers(max: number): (text: string) => number[] {
  return (text) => {
    const list = text.split(',').map(Number);
    if (list.every((value) => value > 0 && value <= max)) return list;
    throw new InvalidArgumentError(`It must be one number above 0, up to ${max}, or several with commas between them.`);
  };
}

/** Parses words with commas between them. */
export function words(known: readonly string[]): (text: string) => string[] {
  return (text) => {
    const list = text.split(',');
    if (list.every((word) => known.includes(word))) return list;
    throw new InvalidArgumentError(`It must be some of ${known.join(', ')}, with commas between them.`);
  };
}

/** Parses one whole number above 0. */
export function one(text: string): number {
  const [value = 0, ...more] = wholeNumbers(1)(text);
  if (more.length > 0) throw new InvalidArgumentError('It must be one whole number from 1.');
  return value;
}

/** Parses a duration. */
export function secondsOf(text: string): number {
  const value = Number(text);
  if (value > 0 && value < 3_600) return value;
  throw new InvalidArgumentError('It must be a number of seconds above 0.');
}
