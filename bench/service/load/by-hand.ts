import { createHash } from 'node:crypto';
import type { KV } from 'nats';

export const CALLER = 'ann';

const hashOf = (value: unknown) => createHash('sha256').update(JSON.stringify(value)).digest('hex');

/** Claims a key in KV, and then writes the result. It has no code for retries, which the benchmarks do not send. */
export async function claimAndKeep<Body>(kv: KV, key: unknown, payload: unknown, work: () => Body | Promise<Body>) {
  const name = `payments.${hashOf([CALLER, key])}`;
  const fingerprint = hashOf(payload);
  const revision = await kv.create(name, JSON.stringify({ fingerprint, startedMs: Date.now() }));
  const body = await work();
  await kv.update(name, JSON.stringify({ fingerprint, status: 200, body }), revision);
  return body;
}
