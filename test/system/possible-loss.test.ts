import { execFileSync } from 'node:child_process';
import { cp, open, readdir, readFile, rm, truncate } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { createRegisters } from '../../src/client/index.ts';
import { run, startScript } from '../cli/support.ts';
import { builtRelease } from '../compatibility/upgrade/releases.ts';
import { exitOf, startCluster } from '../support/cluster.ts';
import { createDecisionsStream, jetStreamConfig, publishDecisions } from '../support/decisions-stream.ts';
import { Embedding } from '../support/embedding.ts';
import { temporaryDirectory } from '../support/host.ts';
import { longTest } from '../support/long.ts';
import { startNatsServer } from '../support/nats-server.ts';
import { Undo, undo } from '../support/undo.ts';

const STREAM = 'register_decided';
const STORE = '--id a1 --members a1 --data';

const refusal = (why: string) => ({
  code: 2,
  stdout: '',
  stderr: expect.stringMatching(new RegExp(`Nothing was created.*${why}.*--accept-loss`, 's')),
});

/** Returns a function that runs a command line, in which `~` stands for a directory. */
const steleIn = (directory: string, url: string) => (line: string) =>
  run(line.replaceAll('~', directory).split(' '), { env: { STELE_NATS: url } });

describe('what is left of a cluster whose stream has a later write than its backup', () => {
  const ending = new Undo();
  let directory: string;
  let stele: ReturnType<typeof steleIn>;
  beforeAll(async () => {
    const jetStream = await jetStreamConfig();
    ending.add(() => jetStream.remove());
    directory = jetStream.directory;
    const cluster = await startCluster({ members: ['n1'], config: jetStream.config });
    ending.add(() => cluster.stop());
    await cluster.ready();
    stele = steleIn(directory, cluster.url);
    const { streams } = await cluster.connection.jetstreamManager();
    const write = async (messages: number) => {
      await createRegisters(cluster.connection, { timeoutMs: 60_000 }).write(`orders.${messages}`, 'alice');
      await vi.waitUntil(async () => (await streams.info(STREAM)).state.messages === messages, { timeout: 60_000 });
    };
    const stop = async () => {
      cluster.process('n1').signal('SIGTERM');
      await exitOf(cluster.process('n1'));
    };
    await stele('stream create');
    await stele('stream backup ~/early-stream');
    await write(1);
    await stele('backup ~/n1 --member n1');
    await stop();
    await cp(cluster.dataDir('n1'), join(directory, 'snapshot'), { recursive: true });
    cluster.start('n1');
    await cluster.ready();
    await write(2);
    await stele('backup ~/late-n1 --member n1');
    await stop();
    await stele('stream backup ~/stream');
  });
  afterAll(() => ending.all());

  test.each([
    [`restore ~/n1 ${STORE}`, 'no backup of it.*stele stream backup.*delete the stream'],
    [`restore ~/n1 ~/early-stream ${STORE}`, 'has grown since its backup'],
    ['members rewrite --from ~/snapshot --to', 'no backup of it'],
    ['members rewrite --salvage --from ~/snapshot --to', 'no backup of it'],
    ['members rewrite --from ~/snapshot --backups ~/late-n1 ~/stream --to', 'is an old copy'],
  ])('%s creates nothing', async (command, why) => {
    const empty = await temporaryDirectory();
    expect(await stele(`${command} ${empty}/new/a1`)).toMatchObject(refusal(why));
    expect(await readdir(empty)).toEqual([]);
  });

  test.each([
    [`restore ~/n1 ~/early-stream ~/stream ${STORE} ~/restored`, 2, /^$/],
    ['members rewrite --from ~/snapshot --backups ~/stream --to ~/rewritten', 2, /^$/],
    [`restore ~/n1 --accept-loss ${STORE} ~/accepted`, 1, /warning: .*no backup of it/],
  ])('%s saves %i registers', async (command, registers, said) => {
    const stdout = expect.stringContaining(`with ${registers} registers`);
    expect(await stele(command)).toMatchObject({ code: 0, stdout, stderr: expect.stringMatching(said) });
  });

  test('a restore says that it needs a file in place of a pipe', async () => {
    execFileSync('mkfifo', [join(directory, 'pipe')]);
    // A command that opens the pipe must not wait for ever.
    const pipe = await open(join(directory, 'pipe'), 'r+');
    undo.add(() => pipe.close());
    await pipe.write('this is no backup');
    for (const file of ['~/pipe', '-']) {
      const stderr = expect.stringContaining('it needs a file');
      expect(await stele(`restore ${file} ${STORE} ~/piped`)).toMatchObject({ code: 2, stderr });
    }
  });

  longTest('0.10.0 restores these backups, and this release those of 0.10.0', async () => {
    const main = join(await builtRelease('0.10.0'), 'dist/cli/main.js');
    const earlier = (line: string) => startScript(main, line.replaceAll('~', directory).split(' ')).ended;
    const whole = (registers: number) => ({ code: 0, stdout: expect.stringContaining(`with ${registers} registers`) });
    expect(await earlier(`restore ~/n1 ~/stream ${STORE} ~/by-earlier`)).toMatchObject(whole(2));

    const cluster = await startCluster({ members: ['n1'], main });
    undo.add(() => cluster.stop());
    await cluster.ready();
    await createRegisters(cluster.connection, { timeoutMs: 60_000 }).write('orders.1', 'alice');
    await earlier(`backup ~/earlier-n1 --member n1 --nats ${cluster.url}`);
    await steleIn(directory, cluster.url)('backup ~/mixed-n1 --member n1');
    expect(await stele(`restore ~/earlier-n1 ~/mixed-n1 ${STORE} ~/of-earlier`)).toMatchObject(whole(1));
  });
});

describe('stele stream backup', () => {
  /** Values of this size fill three blocks of JetStream. */
  const [NAMES, VALUE] = [Array.from({ length: 150 }, (_, at) => `orders.${at}`), 'v'.repeat(60_000)];

  async function streamOf(fill: (embedding: Embedding) => Promise<unknown>) {
    const { config, directory: storage, remove } = await jetStreamConfig();
    undo.add(remove);
    const embedding = await Embedding.begin({ config });
    undo.add(() => embedding.end());
    const client = await embedding.connect();
    await createDecisionsStream(client);
    await fill(embedding);
    const { streams } = await client.jetstreamManager();
    const untilHolds = (messages: number) =>
      expect.poll(async () => (await streams.info(STREAM)).state).toMatchObject({ messages });
    await untilHolds(NAMES.length);
    const directory = await temporaryDirectory();
    const damage = async (harm: (block: string) => Promise<void>) => {
      await embedding.server.stop();
      await harm(join(storage, `jetstream/$G/streams/${STREAM}/msgs/2.blk`));
      const server = await startNatsServer({ port: embedding.server.port, config });
      undo.add(() => server.stop());
    };
    return { stele: steleIn(directory, embedding.server.url), directory, streams, damage, untilHolds };
  }

  const withoutMembers = async (embedding: Embedding) => publishDecisions(await embedding.connect(), NAMES, VALUE);

  async function withMember(embedding: Embedding): Promise<void> {
    const { node } = await embedding.node(await embedding.connect());
    await expect.poll(() => node.status().takesWrites).toBe(true);
    const registers = createRegisters(await embedding.connect(), { timeoutMs: 60_000 });
    for (const name of NAMES) await registers.write(name, VALUE);
  }

  async function overwriteValue(block: string): Promise<void> {
    const at = (await readFile(block)).indexOf(VALUE, 1_000_000);
    const file = await open(block, 'r+');
    await file.write('damage', at).finally(() => file.close());
  }

  test.each<[string, (block: string) => Promise<void>]>([
    ['a damaged message', overwriteValue],
    ['a block that is cut short', (block) => truncate(block, 1_000_000)],
    ['a block that is gone', (block) => rm(block)],
  ])('leaves no file of a stream with %s, unless the loss is accepted', async (_, harm) => {
    const { stele, directory, damage } = await streamOf(withoutMembers);
    await damage(harm);
    expect(await stele('stream backup ~/stream')).toMatchObject(refusal('lost messages'));
    expect(await readdir(directory)).toEqual([]);
    const { code, stdout } = await stele('stream backup ~/stream --accept-loss --json');
    expect([code, JSON.parse(stdout).decisions < NAMES.length]).toEqual([0, true]);
    expect(await readdir(directory)).toEqual(['stream']);
  });

  test('needs no member after a few messages were erased', async () => {
    const { stele, streams } = await streamOf(withoutMembers);
    for (const sequence of [1, 70]) await streams.deleteMessage(STREAM, sequence);
    const stdout = expect.stringContaining('saved 148');
    expect(await stele('stream backup ~/stream')).toMatchObject({ code: 0, stdout, stderr: '' });
  });

  longTest('succeeds once the members have published a lost block again', async () => {
    const { stele, damage, untilHolds } = await streamOf(withMember);
    await damage((block) => rm(block));
    await untilHolds(NAMES.length);
    const stdout = expect.stringContaining('saved 150');
    expect(await stele('stream backup ~/stream')).toMatchObject({ code: 0, stdout, stderr: '' });
  });

  longTest('succeeds while and after the members erase', async () => {
    const { stele, untilHolds } = await streamOf(withMember);
    const retired = stele('retire orders --yes');
    const during = await Promise.all([1, 2, 3].map((at) => stele(`stream backup ~/${at}`)));
    await retired;
    await untilHolds(0);
    for (const ended of [...during, await stele('stream backup ~/after')]) {
      expect(ended).toMatchObject({ code: 0, stderr: '' });
    }
  });
});
