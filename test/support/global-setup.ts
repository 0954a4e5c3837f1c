import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { ensureNatsServer } from '../../src/cli/dev/network.ts';
import { requireDrivers } from '../../src/store/sqlite/driver.ts';
import { bundleCommand } from './bundled-command.ts';
import { BUNDLED_MAIN, SHIPPED_MAIN } from './command.ts';

const ROOT = fileURLToPath(new URL('../../', import.meta.url));

/**
 * Prepares a run of tests. They use real stores, a real NATS server, which is installed where it is missing and may be, and the
 * compiled command line. What only some of them need is in `programs.ts`.
 * @throws an error that says how to get what is missing.
 */
export default async function setup(): Promise<void> {
  requireDrivers();
  await ensureNatsServer((sentence) => console.log(sentence));
  await promisify(execFile)(process.execPath, ['scripts/build.mjs', '--if-changed'], { cwd: ROOT });
  await bundleCommand(SHIPPED_MAIN, BUNDLED_MAIN);
}
