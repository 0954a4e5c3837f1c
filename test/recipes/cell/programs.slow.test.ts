import { join } from 'node:path';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { run, start, startScript } from '../../cli/support.ts';
import { blocksOf, ROOT, shownIn, startText } from '../../docs/page.ts';
import { type Cluster, startCluster } from '../../support/cluster.ts';

let cluster: Cluster;
beforeAll(async () => {
  cluster = await startCluster();
  await cluster.ready();
});
afterAll(() => cluster?.stop());

function startExample(name: string) {
  const running = startScript(join(ROOT, 'examples', `${name}.ts`), [], { STELE_NATS: cluster.url });
  onTestFinished(() => void running.process.kill('SIGKILL'));
  return running;
}

test('the code of the page on cells prints what its comments say', async () => {
  const text = blocksOf('docs/CELLS.md', 'ts').join('\n');
  const running = await startText(`${text.replace('nats://127.0.0.1:4222', cluster.url)}\nprocess.exit();\n`);
  expect(await running.ended).toMatchObject({ code: 0, stderr: '', stdout: `${shownIn(text).join('\n')}\n` });
});

test('live-config: a rate that is typed into one process reaches another', async () => {
  const [one, other] = [startExample('live-config'), startExample('live-config')];
  await other.untilPrinted(/version 0: rate 100, burst 10/);
  one.process.stdin?.end('many\n200\n');
  expect(await one.ended).toMatchObject({
    code: 0,
    stderr: '',
    stdout: expect.stringMatching(/is NaN.*saved rate 200/s),
  });
  await other.untilPrinted(/version 1: rate 200, burst 10/);
});

test('sign-up: a changed address becomes free, and so does the name of a deleted account', async () => {
  const running = startExample('sign-up');
  running.process.stdin?.end('1 ada a@x\n2 bob A@x\n1 ada a@y\n2 bob a@x\n1\n2 Ada a@x\n');
  const { code, stdout, stderr } = await running.ended;
  expect({ code, stderr }).toEqual({ code: 0, stderr: '' });
  expect(stdout.trimEnd().split('\n')).toEqual([
    '1: has name:ada and email:a@x',
    '2: email:a@x is taken',
    '1: has name:ada and email:a@y',
    '2: has name:bob and email:a@x',
    '1: deleted',
    '2: has name:ada and email:a@x',
  ]);
});

test('stele cell sets, gets and follows the bytes of a value', async () => {
  const env = { STELE_NATS: cluster.url, STELE_TIMEOUT: '60000' };
  const cell = (...args: string[]) => run(['cell', ...args], { env, input: Uint8Array.of(255, 0) });
  const follower = start(['cell', 'follow', 'flags'], env);
  onTestFinished(() => void follower.process.kill('SIGKILL'));
  expect(await cell('get', 'flags', '--json')).toMatchObject({ code: 1, stdout: '{"cell":"flags","version":0}\n' });
  await follower.untilPrinted(/^0\n/);
  expect(await cell('set', 'flags', '12345678901234567890')).toMatchObject({ code: 0, stdout: '' });
  await follower.untilPrinted(/1 {2}12345678901234567890\n/);
  const [lost, empty, got] = await Promise.all([
    cell('set', 'flags', 'x', '--if-version', '0', '--json'),
    cell('set', 'flags', ''),
    cell('get', 'flags', '--json'),
  ]);
  expect(lost).toMatchObject({ code: 1, stdout: '{"cell":"flags","outcome":"lost"}\n' });
  expect(empty).toMatchObject({ code: 2, stderr: expect.stringContaining('no bytes') });
  expect(got).toMatchObject({ code: 0, stdout: '{"cell":"flags","version":1,"value":12345678901234567890}\n' });
  expect(await cell('set', 'flags', '-', '--if-version', '1')).toMatchObject({ code: 0 });
  expect(await cell('get', 'flags')).toMatchObject({ code: 0, bytes: Buffer.of(255, 0) });
  await follower.untilPrinted(/2 {2}base64:\/wA=\n/);
  follower.process.kill('SIGINT');
  expect(await follower.ended).toMatchObject({ code: 0, stderr: '' });
});
