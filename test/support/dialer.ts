import { readdir, readFile, readlink } from 'node:fs/promises';
import type { Socket } from 'node:net';

/** Only Linux shows which process has a socket. */
export const CAN_FIND_DIALER = process.platform === 'linux';

/** Finds the one of some processes that made a connection on loopback. Returns undefined if none has it now. */
export async function dialerOf({ localPort, remotePort }: Socket, pids: Iterable<number>): Promise<number | undefined> {
  const isAt = (address = '', port = 0) => Number.parseInt(address.split(':')[1] ?? '', 16) === port;
  const rows = (await readFile('/proc/net/tcp', 'utf8')).split('\n').map((line) => line.trim().split(/\s+/));
  const inode = rows.find(([, near, far]) => isAt(near, remotePort) && isAt(far, localPort))?.[9];
  for (const pid of pids) if ((await filesOf(pid)).includes(`socket:[${inode}]`)) return pid;
  return undefined;
}

/** Lists what a process has open. It may end, or close a file, meanwhile. */
async function filesOf(pid: number): Promise<string[]> {
  const descriptors = await readdir(`/proc/${pid}/fd`).catch(() => []);
  return await Promise.all(descriptors.map((descriptor) => readlink(`/proc/${pid}/fd/${descriptor}`).catch(() => '')));
}
