import { createServer } from 'node:http';
import { constants, monitorEventLoopDelay, type PerformanceEntry, PerformanceObserver } from 'node:perf_hooks';
import type { Check, SteleNode } from '../node/index.ts';
import { type Histogram, millisecondsHistogram } from '../node/observe/histogram.ts';
import { formatMetrics, type MetricSample, metric } from '../node/observe/prometheus.ts';
import { type Starting, startingMetrics } from '../node/observe/starting.ts';
import { type Address, listenAt } from './address.ts';
import { systemReason } from './admin/files/system-reason.ts';
import { NotReadyError } from './patience.ts';

/** The interval at which the delay of the event loop is sampled. */
const RESOLUTION_MS = 20;

const GC_KINDS: Readonly<Record<number, string>> = {
  [constants.NODE_PERFORMANCE_GC_MINOR]: 'minor',
  [constants.NODE_PERFORMANCE_GC_MAJOR]: 'major',
  [constants.NODE_PERFORMANCE_GC_INCREMENTAL]: 'incremental',
  [constants.NODE_PERFORMANCE_GC_WEAKCB]: 'weakcb',
};

/**
 * Starts to measure this process.
 * @returns a function that formats its metrics. Their names are those of the common client library for Node.
 */
export function measureProcess(): () => string {
  const delay = monitorEventLoopDelay({ resolution: RESOLUTION_MS });
  delay.enable();
  const collections = new Map<string, Histogram>(
    Object.values(GC_KINDS).map((kind) => [kind, millisecondsHistogram()]),
  );
  new PerformanceObserver((list) => {
    for (const entry of list.getEntries()) {
      // Entries of this type have a detail, which the types of Node lack.
      const { kind = 0 } = (entry as PerformanceEntry & { readonly detail: { readonly kind?: number } }).detail;
      collections.get(GC_KINDS[kind] ?? '')?.record(entry.duration);
    }
  }).observe({ entryTypes: ['gc'] });
  return () => {
    // A sample is the time between two of them, so an idle loop shows the interval.
    const lagMs = Math.max(0, delay.percentile(99) / 1e6 - RESOLUTION_MS);
    delay.reset();
    const { user, system } = process.cpuUsage();
    const { rss, heapUsed, heapTotal, external } = process.memoryUsage();
    const startedSeconds = performance.timeOrigin / 1_000;
    const gc = Array.from(collections, ([kind, histogram]): MetricSample => [{ kind }, { histogram, factor: 0.001 }]);
    return formatMetrics([
      metric('counter', 'process_cpu_seconds_total', 'Processor time of this process.', (user + system) / 1e6),
      metric('gauge', 'process_resident_memory_bytes', 'Memory of this process.', rss),
      metric('gauge', 'process_start_time_seconds', 'Start of this process, in Unix time.', startedSeconds),
      metric(
        'gauge',
        'nodejs_eventloop_lag_p99_seconds',
        'Lag of the event loop since the last scrape.',
        lagMs / 1_000,
      ),
      metric('gauge', 'nodejs_heap_size_used_bytes', 'Used bytes of the heap.', heapUsed),
      metric('gauge', 'nodejs_heap_size_total_bytes', 'Bytes of the heap.', heapTotal),
      metric('gauge', 'nodejs_external_memory_bytes', 'Bytes of buffers outside of the heap.', external),
      metric('histogram', 'nodejs_gc_duration_seconds', 'Time of garbage collections.', gc),
    ]);
  };
}

/** The member of this process. There is none until NATS was reached once, and the store is open. */
export interface Running extends Starting {
  readonly prefix: string;
  member?: SteleNode;
}

interface HttpPage {
  readonly status: number;
  readonly type: string;
  readonly body: string;
}

const WAITING: readonly Check[] = [{ name: 'nats', isOk: false, found: 'not reached yet; the member keeps trying' }];
const OPENING: readonly Check[] = [{ name: 'state', isOk: false, found: 'opening its store' }];

/**
 * Serves the metrics, the probes and the status of a member until the process ends.
 * @returns the URL that it serves them on.
 * @throws NotReadyError if it cannot listen there.
 */
export async function serveHttp({ host, port }: Address, running: Running): Promise<string> {
  const server = createServer();
  const origin = await listenAt(server, { host, port }).catch((error: unknown) => {
    throw new NotReadyError(
      `Cannot listen on ${host}:${port} (--http, STELE_HTTP): ${systemReason(error) ?? String(error)}. The member was not started, and nothing was changed. Choose another address, or stop the process that listens there.`,
    );
  });
  const pages = pagesOf(running);
  server.on('request', async ({ method, url = '' }, response) => {
    const { status, type, body } = await pageAt(pages, method, url).catch(serverError);
    response.writeHead(status, { 'content-type': type, 'cache-control': 'no-store' }).end(body);
  });
  return origin;
}

type Pages = Readonly<Record<string, () => HttpPage | Promise<HttpPage>>>;

function pagesOf(running: Running): Pages {
  const processMetrics = measureProcess();
  return {
    '/metrics': async () => ({
      status: 200,
      type: 'text/plain; version=0.0.4; charset=utf-8',
      body: processMetrics() + ((await running.member?.metrics()) ?? startingMetrics(running)),
    }),
    '/livez': () => probe(running.member?.health().live ?? []),
    '/readyz': () => probe(running.member?.health().ready ?? (running.hasReachedNats ? OPENING : WAITING)),
    '/status': () => {
      const { member, prefix, hasReachedNats } = running;
      if (member !== undefined) return json(200, { ...member.status(), prefix });
      const error = hasReachedNats ? 'is opening its store' : 'has not reached NATS yet, and keeps trying';
      return json(503, { error: `The member ${error}.` });
    },
  };
}

async function pageAt(pages: Pages, method = '', url: string): Promise<HttpPage> {
  const path = url.replace(/\?.*$/s, '');
  const page = Object.hasOwn(pages, path) ? pages[path] : undefined;
  if (page === undefined) return text(404, `There is no such page. The pages are: ${Object.keys(pages).join(', ')}.`);
  return method === 'GET' || method === 'HEAD' ? await page() : text(405, 'Pages here can only be read: use GET.');
}

/** Answers a probe: 200 if all checks pass, and 503 otherwise, with a line for each check. */
function probe(checks: readonly Check[]): HttpPage {
  const lines = checks.map(({ name, isOk, found }) => `[${isOk ? '+' : '-'}] ${name}: ${found}`);
  const isOk = checks.every((check) => check.isOk);
  return text(isOk ? 200 : 503, [...lines, isOk ? 'ok' : 'failed'].join('\n'));
}

function text(status: number, body: string): HttpPage {
  return { status, type: 'text/plain; charset=utf-8', body: `${body}\n` };
}

function json(status: number, body: unknown): HttpPage {
  return { status, type: 'application/json', body: `${JSON.stringify(body)}\n` };
}

function serverError(error: unknown): HttpPage {
  return text(500, `This page failed: ${String(error)}. The member keeps running.`);
}
