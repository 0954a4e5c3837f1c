import { createInterface } from 'node:readline';
import { type Arrivals, offer } from '../../arrivals.ts';
import { connectWriter, VALUE } from './libraries.ts';

/*
 * Stands for a service whose writes arrive at random times. It lives through all turns, so that its code stays compiled.
 * Its argument is the system to call. Each line of its input is a turn, which it answers with a line of latencies.
 */

export type ArrivalTurn = Arrivals & { readonly prefix: string };

const store = await connectWriter(JSON.parse(process.argv[2] ?? ''));
for await (const line of createInterface(process.stdin)) {
  const turn: ArrivalTurn = JSON.parse(line);
  console.log(JSON.stringify(await offer(turn, (n) => store.create(`${turn.prefix}.${n}`, VALUE))));
}
await store.close();
