// Three tellers write into one ledger at the same time, and one of them dies in the middle of it. Everybody reads the same.
import { connect } from 'nats';
import { createRegisters } from 'stele';
import { SharedLog } from 'stele/recipes';

const servers = process.env.STELE_NATS ?? 'nats://127.0.0.1:4222';
const nats = await connect({ servers, maxReconnectAttempts: -1, timeout: 5_000 });
const registers = createRegisters(nats);
const name = `ledger-${Date.now()}`;

async function teller(who: string): Promise<void> {
  const log = new SharedLog<string>(registers, name);
  for (const amount of [5, 10, 20]) await log.append([`${who} takes ${amount}`, `${who} pays ${amount}`]);
}

await teller('ann');
// Dan appended four entries at once, and died: the first and the third did not get through.
await registers.write(`${name}.7`, ['dan pays 1']);
await registers.write(`${name}.9`, ['dan pays 2']);
await Promise.all(['bob', 'cy'].map(teller));

let expected = 0;
for await (const { position, entry } of new SharedLog<string>(registers, name).read()) {
  for (; expected < position; expected += 1) console.log(`${expected}`.padStart(3), ' (a hole, filled)');
  console.log(`${position}`.padStart(3), '', entry);
  expected += 1;
}
await nats.close();
