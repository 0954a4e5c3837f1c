import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { connect } from 'nats';
import { test } from 'vitest';
import { start } from '../cli/support.ts';
import { SHIPPED_MAIN } from '../support/command.ts';
import { freePort, temporaryDirectory } from '../support/host.ts';
import { undo } from '../support/undo.ts';
import { useFeatures } from './features.ts';

test('`npm start` offers what the pages offer, to anybody on this machine', async () => {
  const port = await freePort();
  const dev = start(['dev', '--port', String(port), '--data', await temporaryDirectory()]);
  undo.add(() => dev.process.kill('SIGTERM') && dev.ended);
  await dev.untilPrinted(/Ctrl-C stops the cluster/);
  const env = { ...process.env, STELE_NATS: `nats://127.0.0.1:${port}` };
  await useFeatures({
    async connect() {
      const connection = await connect({ servers: env.STELE_NATS });
      undo.add(() => connection.close());
      return connection;
    },
    async operate(commands) {
      const script = `stele() { '${process.execPath}' '${SHIPPED_MAIN}' "$@"; }\n${commands}`;
      const { stdout, stderr } = await promisify(execFile)('sh', ['-c', script], { env });
      return stdout + stderr;
    },
    admin: 'stele',
    metrics: Array.from(dev.printed().matchAll(/metrics and probes on (http:\S+)/g), ([, url]) => `${url}/metrics`),
  });
});
