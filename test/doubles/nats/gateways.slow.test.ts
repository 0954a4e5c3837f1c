import type { NatsConnection } from 'nats';
import { expect, test } from 'vitest';
import { CAN_FIND_DIALER } from '../../support/dialer.ts';
import { REGIONS, type Region } from '../../support/gateways.ts';
import { startPlainRegions } from '../../support/plain-regions.ts';

/** A fair choice between two subscribers misses one of them once in 2^63 runs. */
const REQUESTS = 64;

/** Sends requests, and returns the distinct answers and errors. */
async function answersTo(client: NatsConnection, subject: string, timeout = 30_000): Promise<string[]> {
  const ask = () =>
    client.request(subject, '', { timeout }).then(
      (reply) => reply.string(),
      ({ code }) => code,
    );
  return [...new Set<string>(await Promise.all(Array.from({ length: REQUESTS }, ask)))].sort();
}

test.skipIf(!CAN_FIND_DIALER)('real gateways do what the simulated NATS assumes of regions (needs Linux)', async () => {
  const { clients, gateways } = await startPlainRegions();
  const serve = (region: Region, subject: string) =>
    clients[region].subscribe(subject, { queue: 'q', callback: (_, request) => void request.respond(region) });
  const untilAnswered = (from: Region, subject: string, answer: string) =>
    expect.poll(() => answersTo(clients[from], subject, 2_000)).toEqual([answer]);

  // `info.cluster` names the region.
  expect(REGIONS.map((region) => clients[region].info?.cluster)).toEqual(REGIONS);

  // A queue group without a subscriber in the publisher's region gives the message to another region.
  serve('east', 'work');
  serve('north', 'north');
  await untilAnswered('west', 'work', 'east');
  await untilAnswered('north', 'work', 'east');

  // It prefers a subscriber in the publisher's region, for as long as there is one.
  const near = serve('west', 'work');
  expect(await answersTo(clients.west, 'work')).toEqual(['west']);
  expect(await answersTo(clients.east, 'work')).toEqual(['east']);
  near.unsubscribe();
  expect(await answersTo(clients.west, 'work')).toEqual(['east']);

  // Nothing is routed through a third region. The wires are the only way, also after the servers have dialed again.
  const cut = gateways.between('east', 'west');
  const dialed = cut.map(({ connections }) => connections);
  for (const wire of cut) wire.cut();
  await expect.poll(() => cut.every(({ connections }, index) => connections > (dialed[index] ?? 0) + 1)).toBe(true);
  await untilAnswered('west', 'north', 'north');
  await untilAnswered('north', 'work', 'east');
  expect(await answersTo(clients.west, 'work')).toEqual(['503']);
  gateways.heal();
  await untilAnswered('west', 'work', 'east');
});
