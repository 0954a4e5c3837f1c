import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { startTestCluster } from '../../src/testing/index.ts';
import { startScript } from '../cli/support.ts';
import { FRAMEWORKS } from './frameworks.ts';

async function startCopy(...args: string[]) {
  const running = startScript(join(import.meta.dirname, 'children/service.ts'), args);
  onTestFinished(() => void running.process.kill('SIGKILL'));
  const [urls = ''] = await running.untilPrinted(/^\[.*\]$/m);
  return { running, urls: JSON.parse(urls) as string[] };
}

/** Sends a request as a client does: again after each 409 or 503. */
async function pay(url = ''): Promise<Response> {
  for (;;) {
    const headers = { 'Idempotency-Key': 'cart-17', 'Content-Type': 'application/json' };
    const response = await fetch(`${url}/pay`, { method: 'POST', headers, body: '{"amount":20}' });
    if (![409, 503].includes(response.status)) return response;
    await response.arrayBuffer();
  }
}

test('in every framework, one of twenty requests to two processes takes over from a process that was killed', async () => {
  await using cluster = await startTestCluster({ members: 1 });
  const [doomed, ...others] = await Promise.all([
    startCopy(cluster.url, 'hang'),
    startCopy(cluster.url),
    startCopy(cluster.url),
  ]);
  const names = Object.keys(FRAMEWORKS);
  const cutOff = doomed.urls.map((url) => pay(url).catch(() => 'cut off'));
  for (const name of names) await doomed.running.untilPrinted(new RegExp(`${name} runs attempt 1`));
  await cluster.registers.waitFor(await firstRenewal());
  doomed.running.process.kill('SIGKILL');
  expect(await Promise.all(cutOff)).toEqual(names.map(() => 'cut off'));

  for (const [index, name] of names.entries()) {
    const responses = await Promise.all(Array.from({ length: 20 }, (_, n) => pay(others[n % 2]?.urls[index])));
    const answers = await Promise.all(responses.map(async (response) => `${response.status} ${await response.text()}`));
    expect([...new Set(answers)], name).toEqual([expect.stringMatching(/^201 receipt/)]);
    expect(
      responses.filter(({ headers }) => headers.has('Idempotent-Replayed')),
      name,
    ).toHaveLength(19);
  }
  const runs = () => others.flatMap(({ running }) => running.printed().match(/^.* runs .*/gm) ?? []).sort();
  await expect.poll(runs).toEqual(names.map((name) => `${name} runs attempt 2`).sort());

  async function firstRenewal(): Promise<string> {
    for await (const { name } of cluster.registers.list('pay-0.*.1')) return `${name}.1`;
    throw new Error('There is no claim.');
  }
});
