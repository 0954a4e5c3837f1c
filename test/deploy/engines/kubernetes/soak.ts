import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { step } from '../deployed.ts';
import { quoted, until } from '../shell.ts';
import { start } from './installing.ts';
import type { Site } from './site.ts';

const ROUND_MINUTES = 2;
/** Longer than a round, so that its writes can still be read back. */
const KEEP = '6m';
/** Until then the sets of backups pile up, and the first registers are not retired. */
const WARM_UP_MINUTES = 20;
const CHECKED_MINUTES_MIN = 40;
const GROWTH_MAX = 1.25;
/** No fault restarts stele-2 or nats-2, so a leak shows there. */
const PODS = ['stele-1', 'stele-2', 'stele-3', 'nats-1', 'nats-2', 'nats-3'];

/** The figures of one moment, such as `stele-1 descriptors`. */
type Sample = Readonly<Record<string, number>>;

const signal = async ({ cluster }: Site, pod: string, commands: string) =>
  await cluster.shell(`pid=${await cluster.processOf(pod)}; ${commands}`);

const FAULTS: readonly (readonly [title: string, inject: (site: Site) => Promise<unknown>])[] = [
  ['the pod of the home is deleted', ({ cluster }) => cluster.shell('kubectl delete pod stele-1')],
  ['a NATS server is killed', (site) => signal(site, 'nats-1', 'kill -9 $pid')],
  ['the home is frozen', (site) => signal(site, 'stele-1', 'kill -STOP $pid; sleep 15; kill -CONT $pid')],
  ['a member is killed', (site) => signal(site, 'stele-3', 'kill -9 $pid')],
  ['the pod of a NATS server is deleted', ({ cluster }) => cluster.shell('kubectl delete pod nats-3')],
];

/** Runs rounds of writes, a fault, reads and a backup. It rejects if a won write is lost, or a figure keeps rising. */
export async function soak(site: Site, minutes: number): Promise<void> {
  const { operator, clients } = site;
  await step('start', () => start(site));
  await operator.run(`stele retire orders.soak --keep ${KEEP} --yes`);
  const samples: Sample[] = [];
  for (let round = 0; round * ROUND_MINUTES < minutes; round++) {
    const [title, inject] = FAULTS[round % FAULTS.length] ?? assert.fail();
    console.log(`  minute ${round * ROUND_MINUTES}: ${title}`);
    const steps = async () => {
      await inject(site);
      await operator.untilWhole();
      await operator.run('sh deploy/kubernetes/back-up.sh');
    };
    await clients.writeDuring(() => Promise.all([steps(), sleep(ROUND_MINUTES * 60_000)]), 'orders.soak');
    await clients.check();
    clients.forget();
    samples.push(await measure(site));
    console.log(`    ${JSON.stringify(samples.at(-1))}`);
  }
  await until(operator.run, 'stele members verify && stele stream verify');
  if (minutes < CHECKED_MINUTES_MIN) console.log(`  Growth is judged only from ${CHECKED_MINUTES_MIN} minutes on.`);
  else assert.deepEqual(rising(samples.slice(WARM_UP_MINUTES / ROUND_MINUTES)), [], 'These figures keep rising.');
}

async function measure({ cluster }: Site): Promise<Sample> {
  const numberOf = async (commands: string) => Number.parseInt(await cluster.shell(commands), 10);
  const diskOf = async (claim: string) =>
    await numberOf(`du -sk ${quoted(await cluster.volumeOf(claim))} 2>/dev/null || true`);
  const sample: Record<string, number> = { 'backups KiB': await diskOf('backups-stele-toolbox-0') };
  for (const pod of PODS) {
    const pid = await cluster.processOf(pod);
    sample[`${pod} memory KiB`] = await numberOf(`ps -o rss= -p ${pid}`);
    sample[`${pod} descriptors`] = await numberOf(`ls /proc/${pid}/fd | wc -l`);
    sample[`${pod} disk KiB`] = await diskOf(`data-${pod}`);
    if (!pod.startsWith('nats')) continue;
    const ask = "fetch('http://127.0.0.1:8222/varz').then((r) => r.json()).then((v) => console.log(v.subscriptions))";
    sample[`${pod} subscriptions`] = await numberOf(`nsenter --target ${pid} --net node --eval "${ask}"`);
  }
  assert(Object.values(sample).every(Number.isFinite), `A figure is missing: ${JSON.stringify(sample)}`);
  return sample;
}

/** Lists the figures whose peak in the second half is well above that in the first. */
function rising(samples: readonly Sample[]): string[] {
  const half = Math.ceil(samples.length / 2);
  return Object.keys(samples[0] ?? {}).flatMap((name) => {
    const figures = samples.map((sample) => sample[name] ?? 0);
    const [earlier, later] = [Math.max(...figures.slice(0, half)), Math.max(...figures.slice(half))];
    return later > GROWTH_MAX * earlier ? `${name}: from ${earlier} to ${later}` : [];
  });
}
