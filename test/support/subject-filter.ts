import { once } from 'node:events';
import { type AddressInfo, createConnection, createServer, type Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { undo } from './undo.ts';

/** The line that begins a message, with its subject and the size of its payload. */
const MESSAGE = /^H?(?:PUB|MSG) (\S+).* (\d+)\r\n$/;

/** A proxy before a NATS server that can lose the messages of some subjects, or delay all, in both directions. */
export interface SubjectFilter {
  readonly url: string;
  /** Loses the messages whose subjects begin with a prefix; none without one. */
  lose(prefix?: string): void;
  /** Sets the time that everything takes in each direction. */
  delay(oneWayMs: number): void;
}

/** Opens a filter before a port on loopback. It closes after the test. */
export async function openSubjectFilter(port: number): Promise<SubjectFilter> {
  let lost: string | undefined;
  let delayMs = 0;
  const isLost = (subject: string) => lost !== undefined && subject.startsWith(lost);
  const server = createServer({ noDelay: true }, (near) => {
    const far = createConnection({ host: '127.0.0.1', port, noDelay: true });
    carry(near, far, isLost, () => delayMs);
    carry(far, near, isLost, () => delayMs);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  undo.add(() => server.close());
  return {
    url: `nats://127.0.0.1:${(server.address() as AddressInfo).port}`,
    lose: (prefix) => {
      lost = prefix;
    },
    delay: (oneWayMs) => {
      delayMs = oneWayMs;
    },
  };
}

function carry(from: Socket, to: Socket, isLost: (subject: string) => boolean, delayMs: () => number): void {
  let pending = '';
  let sent: Promise<unknown> = Promise.resolve();
  const send = (text: string) => {
    sent = Promise.all([sent, delayMs() > 0 && sleep(delayMs())]).then(() => to.write(text, 'latin1'));
  };
  from.on('error', () => undefined).on('close', () => void sent.then(() => to.destroy()));
  from.setEncoding('latin1').on('data', (text: string) => {
    pending += text;
    for (let lineEnd = pending.indexOf('\r\n'); lineEnd >= 0; lineEnd = pending.indexOf('\r\n')) {
      const [, subject, bytes] = MESSAGE.exec(pending.slice(0, lineEnd + 2)) ?? [];
      const end = lineEnd + 2 + (bytes === undefined ? 0 : Number(bytes) + 2);
      if (pending.length < end) return;
      if (subject === undefined || !isLost(subject)) send(pending.slice(0, end));
      pending = pending.slice(end);
    }
  });
}
