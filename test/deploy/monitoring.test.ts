import { readFileSync } from 'node:fs';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { freePort, temporaryDirectory } from '../support/host.ts';
import { startNatsServer } from '../support/nats-server.ts';
import { DEPLOYED } from '../support/secured-nats.ts';
import { undo } from '../support/undo.ts';

test('on Kubernetes only its own pod reaches the monitoring of a NATS server, and the probe asks there', async () => {
  const port = String(await freePort());
  const manifest = readFileSync(join(DEPLOYED, 'kubernetes.yaml'), 'utf8').replaceAll('8222', port);
  const objects = parseAllDocuments(manifest).map((document) => document.toJS());
  const [{ args, readinessProbe }] = objects[0].spec.template.spec.containers;
  const directory = await temporaryDirectory();
  const files = { 'server.conf': '', ...objects.find(({ kind }) => kind === 'ConfigMap')?.data };
  for (const [name, text] of Object.entries(files)) await writeFile(join(directory, name), String(text));
  // The second address stands for that of the pod. The monitoring follows it, unless it has its own.
  const log = join(directory, 'log');
  const own = args.map((arg: string) => arg.replace('/etc/nats', directory));
  const server = await startNatsServer({ args: [...own, '--addr', '127.0.0.2', '--log', log] });
  undo.add(() => server.stop());
  await expect.poll(() => readFile(log, 'utf8')).toContain('Server is ready');

  await expect(fetch(`http://127.0.0.2:${port}/connz?subs=1`)).rejects.toMatchObject({
    cause: { code: 'ECONNREFUSED' },
  });
  expect((await fetch(readinessProbe.exec.command.at(-1))).status).toBe(200);
});
