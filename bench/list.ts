import { setTimeout as sleep } from 'node:timers/promises';
import { Command } from 'commander';
import { createRegisters, type RegisterClient } from '../src/index.ts';
import { startCluster } from '../test/support/cluster.ts';
import { createDecisionsStream, jetStreamConfig } from '../test/support/decisions-stream.ts';
import { undo } from '../test/support/undo.ts';

const MATCHES = 1_000;
const ROUNDS = 5;
const VALUE = 'x'.repeat(62);

const { registers: count } = new Command('bench:list')
  .description(
    `Lists ${MATCHES} registers that are spread over the journal, in a cluster without a stream of decisions and in one with it, in turns.`,
  )
  .option('--registers <n>', 'how many each cluster holds', Number, 1_000_000)
  .parse()
  .opts<{ registers: number }>();
const tenants = Math.ceil(count / MATCHES);

try {
  const [plain, streamed] = [await filled(false), await filled(true)];
  // The members compare their journals with the stream meanwhile.
  await sleep(30_000);
  for (let round = 0; round < ROUNDS; round += 1) {
    const pattern = `t${round % tenants}.*`;
    const [journalMs, streamMs] = [await listMs(plain, pattern, MATCHES), await listMs(streamed, pattern, MATCHES)];
    console.log(`journal ${journalMs} ms, with the stream ${streamMs} ms: ${(journalMs / streamMs).toFixed(1)} ×`);
  }
  const all = tenants * MATCHES;
  console.log(
    `all ${all}: ${await listMs(plain, '>', all)} ms, with the stream ${await listMs(streamed, '>', all)} ms`,
  );
} finally {
  await undo.all();
}

async function filled(hasStream: boolean): Promise<RegisterClient> {
  const { config, remove } = await jetStreamConfig();
  undo.add(remove);
  const cluster = await startCluster({ config });
  undo.add(() => cluster.stop());
  if (hasStream) await createDecisionsStream(cluster.connection);
  await cluster.ready();
  const registers = createRegisters(cluster.connection, { timeoutMs: 60_000 });
  for (let at = 0; at < MATCHES; at += 1) {
    await Promise.all(Array.from({ length: tenants }, (_, tenant) => registers.write(`t${tenant}.${at}`, VALUE)));
  }
  return registers;
}

async function listMs(registers: RegisterClient, pattern: string, expected: number): Promise<number> {
  const startedMs = performance.now();
  const names = new Set<string>();
  for await (const { name } of registers.list(pattern)) names.add(name);
  if (names.size !== expected) throw new Error(`${pattern}: ${names.size} registers in place of ${expected}`);
  return Math.round(performance.now() - startedMs);
}
