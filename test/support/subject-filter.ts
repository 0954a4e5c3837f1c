import { once } from 'node:events';
import { type AddressInfo, createConnection, createServer, type Socket } from 'node:net';
import { undo } from './undo.ts';

/** The line that begins a message, with its subject and the size of its payload. */
const MESSAGE = /^H?(?:PUB|MSG) (\S+).* (\d+)\r\n$/;

/** A proxy before a NATS server that can lose the messages of some subjects, in both directions. */
export interface SubjectFilter {
  readonly url: string;
  /** Loses the messages whose subjects begin with a prefix; none without one. */
  lose(prefix?: string): void;
}

/** Opens a filter before a port on loopback. It closes after the test. */
export async function openSubjectFilter(port: number): Promise<SubjectFilter> {
  let lost: string | undefined;
  const isLost = (subject: string) => lost !== undefined && subject.startsWith(lost);
  const server = createServer({ noDelay: true }, (near) => {
    const far = createConnection({ host: '127.0.0.1', port, noDelay: true });
    carry(near, far, isLost);
    carry(far, near, isLost);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  undo.add(() => server.close());
  return {
    url: `nats://127.0.0.1:${(server.address() as AddressInfo).port}`,
    lose: (prefix) => {
      lost = prefix;
    },
  };
}

function carry(from: Socket, to: Socket, isLost: (subject: string) => boolean): void {
  let pending = '';
  from.on('error', () => undefined).on('close', () => to.destroy());
  from.setEncoding('latin1').on('data', (text: string) => {
    pending += text;
    for (let lineEnd = pending.indexOf('\r\n'); lineEnd >= 0; lineEnd = pending.indexOf('\r\n')) {
      const [, subject, bytes] = MESSAGE.exec(pending.slice(0, lineEnd + 2)) ?? [];
      const end = lineEnd + 2 + (bytes === undefined ? 0 : Number(bytes) + 2);
      if (pending.length < end) return;
      if (subject === undefined || !isLost(subject)) to.write(pending.slice(0, end), 'latin1');
      pending = pending.slice(end);
    }
  });
}
