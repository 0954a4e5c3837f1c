import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { get, type IncomingMessage } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import { Command } from 'commander';
import { connect, headers } from 'nats';
import { WATCH_LEASE_MS } from '../src/formats/trace.ts';
import { startCluster } from '../test/support/cluster.ts';
import { MAIN, nodeArguments } from '../test/support/command.ts';
import { median } from './harness/median.ts';
import { type Measured, measure } from './load.ts';

const VALUE = Buffer.alloc(64, 'x');
const WARMUP_MS = 1_000;

const { rounds, seconds, inFlight } = new Command('npm run bench -- page')
  .description(
    'Measures writes while nobody looks at the page, and while somebody does, in alternating turns on one cluster. "stele page" is a process of its own, and its events are read and thrown away: a browser costs more, on whatever machine it runs. The ratio is the median of those within each round.',
  )
  .option('--rounds <n>', 'how often each has its turn', Number, 7)
  .option('--seconds <n>', 'how long each turn is measured, after a second of warm-up', Number, 4)
  .option('--in-flight <n>', 'how many writes in flight', Number, 1_024)
  .parse()
  .opts<{ rounds: number; seconds: number; inFlight: number }>();

const cluster = await startCluster({});
const flags = ['--nats', cluster.url, '--http', '127.0.0.1:0'];
try {
  await cluster.ready();
  const page = spawn(process.execPath, [...nodeArguments(MAIN), 'page', ...flags], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const [url] = await once(page.stdout, 'data');
  const client = await connect({ servers: cluster.url });
  let registers = 0;
  const write = async () => {
    registers += 1;
    const subject = `register.write.w${registers}`;
    const reply = await client.request(subject, VALUE, { timeout: 10_000, headers: headers() });
    const outcome = reply.headers?.get('Register-Outcome');
    if (outcome !== 'won') throw new Error(`${subject}: ${outcome} in place of won`);
  };
  const turn = () => measure({ inFlight, warmupMs: WARMUP_MS, durationMs: seconds * 1_000 }, write);
  const open = async () => {
    const events = await follow(String(url).trim());
    const measured = await turn();
    events.destroy();
    // Members report until their lease is over.
    await sleep(WATCH_LEASE_MS + 500);
    return measured;
  };
  const pairs: (readonly [closed: Measured, open: Measured])[] = [];
  for (let round = 0; round < rounds; round += 1) {
    // Whoever comes second finds a larger store.
    if (round % 2 === 0) pairs.push([await turn(), await open()]);
    else pairs.push([await open(), await turn()].reverse() as [Measured, Measured]);
  }
  report(pairs);
  await client.close();
  page.kill('SIGTERM');
} finally {
  await cluster.stop();
}

function follow(url: string): Promise<IncomingMessage> {
  return new Promise((resolve, reject) => {
    get(new URL('events', url), (events) => resolve(events.resume())).on('error', reject);
  });
}

function report(pairs: readonly (readonly [Measured, Measured])[]): void {
  const perSecond = (index: 0 | 1) => median(pairs.map((pair) => pair[index].perSecond)).toFixed(0);
  const ratio = median(pairs.map(([closed, open]) => open.perSecond / closed.perSecond)).toFixed(3);
  console.log(
    `${inFlight} writes in flight: ${perSecond(0)} a second with the page closed, ${perSecond(1)} with it open (${ratio} ×)`,
  );
}
