import { spawn } from 'node:child_process';
import { readdir, readFile } from 'node:fs/promises';
import { delimiter, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { NatsUnfitError } from '../../common/contract/errors.ts';

/** Directories with installed servers that the PATH of a user may lack. */
const MORE_PLACES = ['/usr/sbin', '/usr/local/sbin', '/usr/local/bin', '/opt/homebrew/bin'];
const START_TIMEOUT_MS = 30_000;

export interface NatsServer {
  readonly url: string;
  /** Kills the server, and resolves once it has ended. */
  kill(): Promise<void>;
}

/**
 * Starts a NATS server with JetStream on loopback. The server picks a free port itself and writes it to a file, so no
 * other process can take it in between.
 * @param directory holds all its files.
 * @throws NatsUnfitError if it cannot be run, or does not listen.
 */
export async function startNatsServer(command: string, directory: string): Promise<NatsServer> {
  const flags = ['--addr', '127.0.0.1', '--port', '-1', '--ports_file_dir', directory, '-js', '--store_dir', directory];
  const env = { ...process.env, PATH: [process.env.PATH ?? '/usr/bin', ...MORE_PLACES].join(delimiter) };
  const child = spawn(command, flags, { stdio: ['ignore', 'ignore', 'pipe'], env });
  let log = '';
  child.stderr.setEncoding('utf8').on('data', (text: string) => {
    log = (log + text).slice(-2_000);
  });
  let failure: string | undefined;
  const ended = new Promise<void>((resolve) => {
    child.on('error', ({ message }) => {
      failure = `could not be run (${message}). Install it with \`apt-get install nats-server\` or \`brew install nats-server\`, or pass its path as the option natsServer.`;
      resolve();
    });
    child.once('close', () => {
      failure ??= `ended as it started: ${log.trim()}`;
      resolve();
    });
  });
  const killNow = () => child.kill('SIGKILL');
  // It goes before the handler that removes the directory.
  process.prependOnceListener('exit', killNow);
  const kill = async () => {
    process.off('exit', killNow);
    killNow();
    await ended;
  };
  for (const deadlineMs = performance.now() + START_TIMEOUT_MS; failure === undefined; await sleep(10)) {
    const url = await urlIn(directory);
    if (url !== undefined) return { url, kill };
    if (performance.now() > deadlineMs) failure = `did not listen within ${START_TIMEOUT_MS} ms: ${log.trim()}`;
  }
  await kill();
  throw new NatsUnfitError(`The NATS server ${JSON.stringify(command)} ${failure}`);
}

/** Reads the URL from the ports file, which is named after the program and its process. */
async function urlIn(directory: string): Promise<string | undefined> {
  const file = (await readdir(directory)).find((name) => name.endsWith('.ports'));
  if (file === undefined) return undefined;
  return /"(nats:\/\/[^"]+)"/.exec(await readFile(join(directory, file), 'utf8').catch(() => ''))?.[1];
}
