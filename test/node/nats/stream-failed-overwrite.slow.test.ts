import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { createRegisters } from '../../../src/index.ts';
import { run } from '../../cli/support.ts';
import { startCluster } from '../../support/cluster.ts';
import { askJetStream, createDecisionsStream, isInStream, jetStreamConfig } from '../../support/decisions-stream.ts';
import { filesWith } from '../../support/files-with.ts';
import { reportsOverwrites } from '../../support/server-age.ts';
import { undo } from '../../support/undo.ts';

const PATIENT = { timeout: 120_000, interval: 500 };
const ADDRESS = 'ada@example.com';

// Only Linux can limit the file size of a running process.
test.runIf(process.platform === 'linux' && reportsOverwrites())(
  'a failed overwrite is never "erased", after a restart of NATS or of the home, or under another home',
  { timeout: 600_000 },
  async () => {
    const { config, directory, remove } = await jetStreamConfig();
    undo.add(remove);
    const pidFile = join(directory, 'nats.pid');
    const cluster = await startCluster({ config: `${config}\npid_file: ${JSON.stringify(pidFile)}` });
    undo.add(() => cluster.stop());
    await cluster.ready();
    const { connection } = cluster;
    await createDecisionsStream(connection);
    const registers = createRegisters(connection, { timeoutMs: 60_000 });
    const stele = (...args: string[]) => run([...args, '--nats', cluster.url]);
    const retired = async () => (await stele('retired', 'users.17')).stdout;
    await registers.write('users.17', ADDRESS);
    // The first block is then too large to copy, and the second has room to mark the message as deleted.
    for (let at = 0; at < 72; at += 1) await registers.write(`filler.${at}`, 'x'.repeat(60_000));
    await expect.poll(() => isInStream(connection, 'filler.71'), PATIENT).toBe(true);
    const pid = readFileSync(pidFile, 'utf8');
    execFileSync('prlimit', ['--fsize=1000000', '--pid', pid]);
    await registers.retire('users.17');
    await expect.poll(() => isInStream(connection, 'users.17'), PATIENT).toBe(false);

    // JetStream may show the message again. The overwrite is then repeated: it fails under the limit, and works without.
    const untilSettled = async (settled: RegExp) => {
      await cluster.ready();
      // A later report may name no cause for a moment, if the member that failed has handed the work back to the home.
      let report = '';
      await expect.poll(async () => (report = await retired()), PATIENT).toMatch(settled);
      const later = await retired();
      const hasValue = filesWith(directory, ADDRESS).some((file) => file.includes('.blk'));
      if (hasValue) expect(report).toMatch(/(has not confirmed an overwrite that n1 |could not delete).*erased: no/s);
      if (hasValue) expect(later).toContain('erased: no');
      return hasValue;
    };
    await cluster.kill('n1');
    cluster.start('n1');
    expect(await untilSettled(/^erased: (yes|no, the stream is removed)|could not delete/m)).toBe(true);
    await cluster.restartNats();
    await cluster.ready();
    expect(await stele('members', 'home', 'n2')).toMatchObject({ code: 0 });
    await untilSettled(/^erased: (yes|no, the stream is removed)/m);

    await askJetStream(connection, 'STREAM.DELETE.register_decided');
    await createDecisionsStream(connection);
    await expect.poll(retired, PATIENT).toContain('erased: yes');
    await expect.poll(() => filesWith(directory, ADDRESS), PATIENT).toEqual([]);
  },
);
