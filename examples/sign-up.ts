// Type an account, a user name and an address: "account-17 ada ada@example.com". Another line for the same account
// changes them, and the account alone deletes it. `kill -9` at any moment leaves no name or address stuck.
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from 'nats';
import { createRegisters, SteleError } from 'stele';
import { UniqueKeys } from 'stele/recipes';

const servers = process.env.STELE_NATS ?? 'nats://127.0.0.1:4222';
const nats = await connect({ servers, maxReconnectAttempts: -1, timeout: 5_000 });
const users = new UniqueKeys(createRegisters(nats), 'accounts');

async function save(account: string, name?: string, email?: string): Promise<string> {
  if (name === undefined) return await users.release(account).then(() => 'deleted');
  if (email === undefined) return 'the address is missing';
  const keys = [`name:${name}`, `email:${email}`].map((key) => key.normalize('NFKC').toLowerCase());
  const outcome = await users.set(account, keys);
  return outcome.isOurs ? `has ${keys.join(' and ')}` : `${outcome.key} is taken`;
}

/** Repeats a call through an outage, which is always safe with these. */
async function persist(call: () => Promise<string>): Promise<string> {
  for (; ; await sleep(500)) {
    try {
      return await call();
    } catch (error) {
      if (!SteleError.is(error)) throw error;
      if (!error.isRetryable) return error.message;
    }
  }
}

for await (const line of createInterface({ input: process.stdin })) {
  const [account = '', name, email] = line.trim().split(/\s+/);
  console.log(`${account}: ${await persist(() => save(account, name, email))}`);
}
await nats.close();
