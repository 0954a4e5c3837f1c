// Ten accounts want one name at the same moment. One gets it, and all are told who.
import { connect } from 'nats';
import { createRegisters } from 'stele';
import { claim } from 'stele/recipes';

const servers = process.env.STELE_NATS ?? 'nats://127.0.0.1:4222';
const nats = await connect({ servers, maxReconnectAttempts: -1, timeout: 5_000 });
const registers = createRegisters(nats);
const name = `users.ada-${Date.now()}`; // Another one for each run: a name is claimed for good.

const accounts = [...'ABCDEFGHIJ'];
const claims = await Promise.all(accounts.map((account) => claim(registers, name, account)));

for (const [index, { isOurs, owner }] of claims.entries()) {
  console.log(`${accounts[index]}  ${isOurs ? `★ ${name} is mine` : `  taken by ${owner}`}`);
}
await nats.close();
