import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { connect } from 'nats';
import { expect } from 'vitest';
import { createRegisters } from '../../../../src/index.ts';
import { createNode } from '../../../../src/node/index.ts';
import { run } from '../../../cli/support.ts';
import { jetStreamConfig } from '../../../support/decisions-stream.ts';
import { LASTING } from '../../../support/embedding.ts';
import { natsServer, temporaryDirectory } from '../../../support/host.ts';
import { undo } from '../../../support/undo.ts';
import type { Expected } from './contents.ts';

export const RECORDINGS = readdirSync(import.meta.dirname)
  .filter((name) => /^\d/.test(name))
  .map((version) => {
    const pathOf = (file: string) => join(import.meta.dirname, version, file);
    const expected: Expected = JSON.parse(readFileSync(pathOf('expected.json'), 'utf8'));
    const isBefore = (other: string) => version.localeCompare(other, 'en', { numeric: true }) < 0;
    return { version, pathOf, expected, isBefore };
  });

/** Unpacks a recorded store, and returns its directory. */
export async function unpacked(archive: string): Promise<string> {
  const directory = await temporaryDirectory();
  execFileSync('tar', ['-C', directory, '-xzf', archive]);
  return join(directory, 'n1');
}

/** Starts a NATS server with JetStream, and a client. `serve` adds a member in this process. */
export async function startSite() {
  const jetStream = await jetStreamConfig();
  undo.add(jetStream.remove);
  const { url } = await natsServer(jetStream.config);
  const open = async () => {
    const nats = await connect({ servers: url, ...LASTING });
    undo.add(() => nats.close());
    return nats;
  };
  const connection = await open();
  return {
    connection,
    registers: createRegisters(connection, { timeoutMs: 60_000 }),
    stele: (...args: string[]) => run(args, { env: { STELE_NATS: url, STELE_TIMEOUT: '60000' } }),
    async serve(dataDir: string) {
      const node = await createNode({ nats: await open(), dataDir });
      undo.add(() => node.drain());
      await expect.poll(() => node.status().state).toBe('serving');
    },
  };
}
