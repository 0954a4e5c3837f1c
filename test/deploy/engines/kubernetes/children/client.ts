/**
 * The client of the tests on Kubernetes, as the user `writer`. The value of each register is its name.
 *
 *   client.ts write SCOPE LOG    writes until SIGTERM, and adds a line to LOG for each outcome
 *   client.ts check LOG...       reads each write back that these logs call won
 */
import { randomUUID } from 'node:crypto';
import { appendFileSync, readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from 'nats';
import { createRegisters } from '../../../../../src/index.ts';

const WRITE_PAUSE_MS = 50;
const CHECK_TIMEOUT_MS = 60_000;

const nats = await connect({
  servers: ['nats-1', 'nats-2', 'nats-3'],
  tls: { caFile: 'servers.pem', certFile: 'writer.pem', keyFile: 'writer.key' },
  inboxPrefix: '_INBOX.writer',
  maxReconnectAttempts: -1,
  // The servers advertise the addresses of their pods, which their certificate lacks.
  ignoreClusterUpdates: true,
});
const registers = createRegisters(nats);

/** Returns a UUIDv7, so that a time mark can retire the name. */
function newId(): string {
  const time = Date.now().toString(16).padStart(12, '0');
  return `${time.slice(0, 8)}-${time.slice(8)}-7${randomUUID().slice(15)}`;
}

async function write(scope: string, log: string): Promise<void> {
  let isStopped = false;
  process.once('SIGTERM', () => {
    isStopped = true;
  });
  const pending = new Set<Promise<unknown>>();
  for (; !isStopped; await sleep(WRITE_PAUSE_MS)) {
    const name = `${scope}.${newId()}`;
    const writing: Promise<unknown> = registers
      .write(name, name)
      .then(({ outcome }) => `${outcome} ${name}`)
      .catch((error: unknown) => `failed ${name} ${new Date().toISOString()} ${error}`)
      .then((line) => appendFileSync(log, `${line}\n`))
      .finally(() => pending.delete(writing));
    pending.add(writing);
  }
  await Promise.all(pending);
  appendFileSync(log, 'ended\n');
}

async function check(logs: readonly string[]): Promise<void> {
  const names = logs.flatMap((log) => readFileSync(log, 'utf8').match(/(?<=^won ).*/gm) ?? []);
  let intact = 0;
  for await (const { name, value, outcome } of registers.readMany(names, { timeoutMs: CHECK_TIMEOUT_MS })) {
    if (value === name) intact += 1;
    else console.log(`${name} was won, but its read is ${outcome}.`);
  }
  console.log(intact);
  if (intact !== names.length) process.exitCode = 1;
}

const [mode, first = '', ...rest] = process.argv.slice(2);
await (mode === 'write' ? write(first, rest[0] ?? '') : check([first, ...rest]));
await nats.close();
