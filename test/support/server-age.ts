import { execFileSync } from 'node:child_process';
import { isOlderServer } from '../../src/common/contract/server-version.ts';

/** Returns whether the nats-server of these tests reports that an overwrite in a stream has failed. */
export function reportsOverwrites(): boolean {
  const printed = execFileSync('nats-server', ['--version'], { encoding: 'utf8' });
  return !isOlderServer(printed.slice(printed.lastIndexOf('v') + 1).trim(), '2.15.1');
}
