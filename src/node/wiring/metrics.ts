import { runbookOf } from '../../common/contract/runbook.ts';
import { followClosed, followStatus } from '../../common/nats-libraries/connection-status.ts';
import { Keepalive } from '../../common/nats-libraries/keepalive.ts';
import { within } from '../../common/timing/timers.ts';
import { VERSION } from '../../common/version.ts';
import { diskUsageOf } from '../../store/files.ts';
import { DEAF_CONNECTION, deadConnection, silentServer } from '../nats/connection.ts';
import { MemberMetrics } from '../observe/metrics.ts';
import type { Wiring } from './wiring.ts';

/** The longest that a scrape waits for the store. */
const MEASURE_MS = 250;
/** The longest that a scrape waits for the sizes of files. Prometheus gives up after ten seconds by default. */
const DISK_USAGE_MS = 2_000;

interface MetricsParts {
  readonly dataDir: string;
  readonly erasedInStream: () => number | undefined;
  readonly reusableBytes: (() => Promise<number>) | undefined;
  readonly schema: (() => Promise<number>) | undefined;
}

/** Counts the events of a member and of its connection, until the member ends. */
export function wireMetrics(
  { member, nats: { connection }, settings, endings }: Wiring,
  { dataDir, erasedInStream, reusableBytes, schema }: MetricsParts,
): MemberMetrics {
  // A label must not come and go. So the schema is read before the first scrape, and outlasts a failure of the store.
  let known: number | undefined;
  const lastSchema = promptly(async () => {
    known = await schema?.().catch(() => known);
    return known;
  }, MEASURE_MS);
  if (schema !== undefined) void lastSchema();
  const metrics = new MemberMetrics({
    status: () => member.status(),
    load: () => member.load(),
    hasQuorum: () => member.current.readiness.hasQuorum,
    settings,
    build: { version: VERSION, node: process.version },
    schema: lastSchema,
    disk: promptly(() => diskUsageOf(dataDir), DISK_USAGE_MS),
    erasedInStream,
    reusableBytes: promptly(async () => await reusableBytes?.(), MEASURE_MS),
  });
  member.subscribe(metrics.events.hear);
  const keepalive = {
    onSilent: (isDropped: boolean) => {
      metrics.onConnection('disconnect');
      if (isDropped) member.report(silentServer(connection), runbookOf('nats-lost'));
      else member.reportLasting(deadConnection(connection), 'nats-lost');
    },
    onDeaf: () => member.report(DEAF_CONNECTION, runbookOf('nats-lost')),
    onHeard: () => metrics.onConnection('reconnect'),
  };
  endings.push(
    followStatus(connection, ({ type }) => metrics.onConnection(type)),
    Keepalive.of(connection).watch(keepalive),
    followClosed(connection, () => metrics.onConnection('disconnect')),
  );
  return metrics;
}

/** Makes a measurement answer with its last result if it is slow. A disk may hang, and the scrape has to say so. */
function promptly<Result>(measure: () => Promise<Result>, waitMs: number): () => Promise<Result | undefined> {
  let last: Result | undefined;
  let measuring: Promise<void> | undefined;
  const renew = async () => {
    last = await measure().catch(() => undefined);
    measuring = undefined;
  };
  return async () => {
    measuring ??= renew();
    await within(measuring, waitMs);
    return last;
  };
}
