import { execFile } from 'node:child_process';
import { mkdtemp, open, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { Command, InvalidArgumentError } from 'commander';
import { UNTOUCHED } from '../src/protocol/register.ts';
import { storeFileOf } from '../src/store/files.ts';
import { initStore } from '../src/store/init.ts';
import { openStore } from '../src/store/open.ts';

const MAIN = join(import.meta.dirname, '../dist/cli/main.js');
const MEMBERS = ['n1', 'n2', 'n3'];
const VALUE = Buffer.alloc(64, 'v');
const SEARCH_BYTES = 16_384;
const RATIO_MAX = 2;
/** Makes a process print its peak memory. `maxRSS` would begin at the size of its parent. */
const PRINT_PEAK = `data:text/javascript,${encodeURIComponent(
  `import { readFileSync } from 'node:fs';
  process.on('exit', () => console.error(/VmHWM.*/.exec(readFileSync('/proc/self/status', 'utf8'))[0]));`,
)}`;

const { registers, perSave, data } = new Command('npm run bench -- salvage')
  .description(
    `Compares "members rewrite --salvage" on three stores with a flipped byte each, and a plain rewrite of the same stores without it. Fails above ${RATIO_MAX} times the time or the peak memory. Needs Linux.`,
  )
  .option('--registers <n>', `how many registers of ${VALUE.length} bytes`, whole, 1_000_000)
  .option('--per-save <n>', 'how many are saved at once; 1 makes the smallest blocks', whole, 4_096)
  .option('--data <directory>', 'where to make the stores; the temporary directory unless given')
  .parse()
  .opts<{ readonly registers: number; readonly perSave: number; readonly data?: string }>();

const directory = await mkdtemp(join(data ?? tmpdir(), 'stele-bench-'));
const from = MEMBERS.map((member) => join(directory, member));
try {
  console.log(`Node ${process.versions.node}; ${registers} registers, ${perSave} in each save`);
  await makeStores();
  const flips = await Promise.all(from.map((dataDir, at) => flipValue(dataDir, (at + 1) / 4)));
  const salvage = await rewrite('salvage', '--salvage');
  for (const undo of flips) await undo();
  const plain = await rewrite('plain');
  const ratios = [salvage.seconds / plain.seconds, salvage.megabytes / plain.megabytes];
  const [time, memory] = ratios.map((ratio) => ratio.toFixed(2));
  console.log(`salvage takes ${time} times the time, and ${memory} times the memory`);
  if (Math.max(...ratios) > RATIO_MAX) process.exitCode = 1;
} finally {
  await rm(directory, { recursive: true, force: true });
}

/** Fills the stores as writes in one round trip do: with one vote each, which only the index knows to be chosen. */
async function makeStores(): Promise<void> {
  for (const member of MEMBERS) await initStore({ dataDir: join(directory, member), member, members: MEMBERS });
  const stores = await Promise.all(from.map((dataDir) => openStore({ dataDir })));
  const ballot = { round: 0, member: 'n1', incarnation: 1 };
  for (let first = 0; first < registers; first += perSave) {
    const changes = Array.from({ length: Math.min(perSave, registers - first) }, (_, at) => {
      const accepted = { ballot, proposal: { opId: `op-${first + at}`, value: VALUE } };
      return { name: `orders.${first + at}`, before: UNTOUCHED, after: { promised: ballot, accepted, decided: false } };
    });
    await Promise.all(stores.map((store) => store.save(changes)));
    for (const store of stores) store.markDecided(changes.map(({ name }) => name));
  }
  for (const store of stores) {
    await store.enrol();
    for (const { identity, commits } of stores.filter((peer) => peer !== store)) {
      const { member, storeId, incarnation } = identity;
      await store.savePeer(member, { storeId, incarnation, session: 'bench', commits, enrolled: true });
    }
  }
  await Promise.all(stores.map((store) => store.close()));
}

/** Flips a byte of the first value after a share of a journal. Returns the function that flips it back. */
async function flipValue(dataDir: string, share: number): Promise<() => Promise<void>> {
  const file = await open(storeFileOf(dataDir), 'r+');
  const start = Math.floor((await file.stat()).size * share);
  const { buffer } = await file.read(Buffer.alloc(SEARCH_BYTES), 0, SEARCH_BYTES, start);
  const at = buffer.indexOf(VALUE);
  if (at === -1) throw new Error('The stores are too small to be damaged in different blocks: use more registers.');
  await file.write('x', start + at);
  return async () => {
    await file.write('v', start + at);
    await file.close();
  };
}

async function rewrite(name: string, ...flags: string[]): Promise<{ seconds: number; megabytes: number }> {
  const to = MEMBERS.map((member) => join(directory, name, member));
  const command = [MAIN, 'members', 'rewrite', ...flags, '--json', '--from', ...from, '--to', ...to];
  const startedMs = performance.now();
  const { stdout, stderr } = await promisify(execFile)(process.execPath, ['--import', PRINT_PEAK, ...command]);
  const seconds = (performance.now() - startedMs) / 1_000;
  const made = JSON.parse(stdout);
  if (made.registers !== registers || !made.loss.isNone) throw new Error(`${name} has lost registers: ${stdout}`);
  const megabytes = (Number(/VmHWM:\s*(\d+)/.exec(stderr)?.[1]) * 1_024) / 1e6;
  console.log(`${name}: ${seconds.toFixed(1)} s, ${megabytes.toFixed(0)} MB at the peak`);
  await rm(join(directory, name), { recursive: true });
  return { seconds, megabytes };
}

function whole(text: string): number {
  if (!/^[1-9]\d*$/.test(text)) throw new InvalidArgumentError('It must be a whole number, 1 or more.');
  return Number(text);
}
