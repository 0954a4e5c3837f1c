import { setTimeout as sleep } from 'node:timers/promises';
import { Command } from 'commander';
import { connect, headers, type NatsConnection } from 'nats';
import { decisionsStreamSettings } from '../src/common/contract/decisions-stream.ts';
import { subjectsOf } from '../src/common/contract/subjects.ts';
import { type Cluster, startCluster } from '../test/support/cluster.ts';
import { askJetStream, createDecisionsStream, jetStreamConfig } from '../test/support/decisions-stream.ts';
import { median } from './harness/median.ts';
import { type Measured, measure } from './load.ts';

const VALUE = Buffer.alloc(64, 'x');
const IN_FLIGHT = [1, 64, 1_024];
const WARMUP_MS = 1_000;
const LOOK_MS = 500;
const { name: STREAM } = decisionsStreamSettings(subjectsOf(), 1);

/** A cluster, and how its stream of decisions fares. */
interface Contender {
  readonly title: string;
  readonly cluster: Cluster;
  readonly client: NatsConnection;
  /** Waits until the stream holds all that was decided, so that catching up disturbs nobody's turn. */
  readonly settle: () => Promise<void>;
  readonly stop: () => Promise<void>;
}

const { rounds, seconds } = new Command('npm run bench -- stream')
  .description(
    'Measures writes without a stream of decisions, with one, and with one whose JetStream was stopped: three clusters in alternating turns. Figures are the median of the rounds, ratios the median of those within each round.',
  )
  .option('--rounds <n>', 'how often each cluster has its turn', Number, 5)
  .option('--seconds <n>', 'how long each turn is measured, after a second of warm-up', Number, 3)
  .parse()
  .opts<{ rounds: number; seconds: number }>();

const contenders: Contender[] = [];
const tell = (text: string) => process.stderr.write(`${text}\n`);
try {
  contenders.push(await withoutStream(), await withStream(), await withStoppedJetStream());
  for (const inFlight of IN_FLIGHT) {
    const turns = contenders.map((): Measured[] => []);
    for (let round = 0; round < rounds; round += 1) {
      for (let place = 0; place < contenders.length; place += 1) {
        const index = (round + place) % contenders.length;
        turns[index]?.push(await turn(contenders[index] as Contender, inFlight, round));
      }
    }
    report(inFlight, turns);
  }
} finally {
  for (const { stop } of contenders) await stop();
}

async function turn({ client, settle }: Contender, inFlight: number, round: number): Promise<Measured> {
  const write = async (n: number) => {
    const subject = `register.write.f${inFlight}.r${round}.${n}`;
    const reply = await client.request(subject, VALUE, { timeout: 10_000, headers: headers() });
    const outcome = reply.headers?.get('Register-Outcome');
    if (outcome !== 'won') throw new Error(`${subject}: ${outcome} in place of won`);
  };
  const measured = await measure({ inFlight, warmupMs: WARMUP_MS, durationMs: seconds * 1_000 }, write);
  await settle();
  return measured;
}

function report(inFlight: number, turns: readonly Measured[][]): void {
  const [base = []] = turns;
  for (const [index, own] of turns.entries()) {
    const ratio = (of: (one: Measured) => number) =>
      median(own.map((one, round) => of(one) / of(base[round] as Measured)));
    const figures = [
      `${median(own.map(({ perSecond }) => perSecond)).toFixed(0)} a second (${ratio(({ perSecond }) => perSecond).toFixed(2)} ×)`,
      `p50 ${median(own.map(({ p50Ms }) => p50Ms)).toFixed(2)} ms (${ratio(({ p50Ms }) => p50Ms).toFixed(2)} ×)`,
      `p99 ${median(own.map(({ p99Ms }) => p99Ms)).toFixed(2)} ms (${ratio(({ p99Ms }) => p99Ms).toFixed(2)} ×)`,
    ];
    console.log(`${String(inFlight).padStart(5)} in flight, ${contenders[index]?.title}: ${figures.join(', ')}`);
  }
}

async function contender(title: string, config: string, settle: (client: NatsConnection) => Promise<void>) {
  tell(`starting a cluster: ${title}`);
  const cluster = await startCluster({ config });
  await cluster.ready();
  const client = await connect({ servers: cluster.url });
  const stop = async () => {
    await client.close();
    await cluster.stop();
  };
  return { title, cluster, client, settle: () => settle(client), stop };
}

function withoutStream(): Promise<Contender> {
  return contender('no stream', '', async () => undefined);
}

async function withStream(): Promise<Contender> {
  const { config, remove } = await jetStreamConfig();
  const made = await contender('stream', config, untilQuiet);
  await createDecisionsStream(made.client);
  return { ...made, stop: () => made.stop().then(remove) };
}

/** JetStream is switched off once the stream holds a decision. */
async function withStoppedJetStream(): Promise<Contender> {
  const { config, remove } = await jetStreamConfig();
  const made = await contender('JetStream stopped', config, async () => undefined);
  await createDecisionsStream(made.client);
  await made.client.request('register.write.first', VALUE, { timeout: 10_000 });
  await untilQuiet(made.client);
  await made.cluster.reloadNats('');
  while (await isThere(made.client)) await sleep(LOOK_MS);
  return { ...made, stop: () => made.stop().then(remove) };
}

function isThere(client: NatsConnection): Promise<boolean> {
  return askJetStream(client, 'INFO').then(
    () => true,
    () => false,
  );
}

/** Waits until the stream holds something, and no more comes. */
async function untilQuiet(client: NatsConnection): Promise<void> {
  let before = 0;
  for (;;) {
    await sleep(LOOK_MS);
    const { state } = await askJetStream(client, `STREAM.INFO.${STREAM}`);
    const { messages } = state as { messages: number };
    if (messages > 0 && messages === before) return;
    before = messages;
  }
}
