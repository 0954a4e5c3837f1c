import { createHistogram, performance, type RecordableHistogram } from 'node:perf_hooks';
import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises';
import { connect, createInbox, type Msg } from 'nats';
import { ERROR_CODE_HEADER, OUTCOME_HEADER } from '../../src/common/contract/headers.ts';
import { createRegisters } from '../../src/index.ts';
import type { Flood, Flooded, Outcome } from './flooded.ts';

const US_PER_MS = 1_000;
/** The time that the last answers may take. A member answers within a few seconds, whatever it does. */
const PATIENCE_MS = 15_000;

/** Sends writes at a steady rate or all at once, whatever becomes of them, and then reads everything that was won. */
const flood = JSON.parse(process.argv[2] ?? '') as Flood;
const connection = await connect({ servers: [...flood.servers] });
const inbox = createInbox();
const sentMs: number[] = [];
const won: string[] = [];
const latencies = new Map<string, RecordableHistogram>();
let answers = 0;

connection.subscribe(`${inbox}.*`, { callback: (_, reply) => note(reply) });
const startedMs = performance.now();
while (sentMs.length < flood.count) {
  const share = (performance.now() - startedMs) / (flood.seconds * 1_000);
  const due = Math.min(1, share) * flood.count;
  while (sentMs.length < due) send();
  await nextTurn();
}
const seconds = (performance.now() - startedMs) / 1_000;
const patientUntilMs = performance.now() + PATIENCE_MS;
console.error('sent');
while (answers < sentMs.length && performance.now() < patientUntilMs) await sleep(10);

const flooded: Flooded = {
  seconds,
  offered: sentMs.length,
  unanswered: sentMs.length - answers,
  outcomes: Object.fromEntries(Array.from(latencies, ([outcome, histogram]) => [outcome, summary(histogram)])),
  lost: await countLost(),
};
console.log(JSON.stringify(flooded));
await connection.close();

function nameOf(n: number): string {
  return `${flood.prefix}.${n}`;
}

/** Makes the value that belongs to a name, so that a read can tell it from every other. */
function valueFor(name: string): Buffer {
  return Buffer.from(name.padEnd(flood.valueBytes, 'x'));
}

function send(): void {
  const n = sentMs.length;
  const name = nameOf(n);
  sentMs.push(performance.now());
  connection.publish(`register.write.${name}`, valueFor(name), { reply: `${inbox}.${n}` });
}

function note({ subject, headers }: Msg): void {
  const n = Number(subject.slice(inbox.length + 1));
  const said = headers?.get(OUTCOME_HEADER) || 'nobody';
  const outcome = said === 'refused' ? `refused ${headers?.get(ERROR_CODE_HEADER)}` : said;
  if (outcome === 'won') won.push(nameOf(n));
  const histogram = latencies.get(outcome) ?? createHistogram();
  latencies.set(outcome, histogram);
  histogram.record(Math.max(1, Math.round((performance.now() - (sentMs[n] ?? 0)) * US_PER_MS)));
  answers += 1;
}

function summary(histogram: RecordableHistogram): Outcome {
  const quantileMs = (percent: number) => histogram.percentile(percent) / US_PER_MS;
  return { count: histogram.count, p50Ms: quantileMs(50), p99Ms: quantileMs(99), maxMs: histogram.max / US_PER_MS };
}

/** Counts the registers that were won and do not have their value. */
async function countLost(): Promise<number> {
  let lost = 0;
  const registers = createRegisters(connection, { timeoutMs: 60_000 });
  for await (const read of registers.readMany(won)) {
    if (read.outcome !== 'decided' || !valueFor(read.name).equals(read.bytes)) lost += 1;
  }
  return lost;
}
