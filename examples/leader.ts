// Three workers, one of which leads. Each leader falls asleep, as a process does in a long pause; another one takes over, and
// when the old one wakes up and goes on as if nothing had happened, the ledger refuses it by its epoch.
import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from 'nats';
import { createRegisters } from 'stele';
import { currentTerm, elect, type Term } from 'stele/recipes';

const servers = process.env.STELE_NATS ?? 'nats://127.0.0.1:4222';
const nats = await connect({ servers, maxReconnectAttempts: -1 });
const registers = createRegisters(nats);
const office = `ledger-${Date.now()}`;
const LAST_EPOCH = 3;

/** What the leader changes. In a database the epoch is a column, compared in the same transaction. */
const ledger = {
  epoch: 0,
  write(epoch: number, line: string): void {
    const isFenced = epoch < this.epoch;
    this.epoch = Math.max(this.epoch, epoch);
    console.log(`  ${isFenced ? '✗ refused ' : '✓ written '} epoch ${epoch}: ${line}`);
  },
};

async function lead(name: string, { epoch }: Term): Promise<void> {
  console.log(`${name} leads epoch ${epoch}`);
  for (const line of ['one', 'two']) {
    nats.publish(`heartbeat.${office}`);
    ledger.write(epoch, `${line}, says ${name}`);
    await sleep(100);
  }
  if (epoch === LAST_EPOCH) return;
  console.log(`${name} falls asleep`);
  while (ledger.epoch === epoch) await sleep(50);
  ledger.write(epoch, `three, says ${name}, who slept`);
}

/** Whether a heartbeat comes within half a second. */
async function hearsLeader(): Promise<boolean> {
  const heartbeats = nats.subscribe(`heartbeat.${office}`, { max: 1, timeout: 500 });
  return await heartbeats[Symbol.asyncIterator]()
    .next()
    .then(
      () => true,
      () => false,
    );
}

async function work(name: string): Promise<void> {
  let term = await elect(registers, office, name);
  while (ledger.epoch < LAST_EPOCH || term.leader === name) {
    if (term.leader === name) {
      await lead(name, term);
      term = (await currentTerm(registers, office)) ?? term;
      if (term.epoch === LAST_EPOCH) return;
    } else if (!(await hearsLeader())) term = await elect(registers, office, name, term);
  }
}

await Promise.all(['ann', 'bob', 'cy'].map(work));
await nats.close();
