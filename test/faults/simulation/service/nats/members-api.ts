import { decisionsStreamSettings } from '../../../../../src/common/contract/decisions-stream.ts';
import { jsonIn } from '../../../../../src/common/contract/json-bytes.ts';
import { subjectsOf } from '../../../../../src/common/contract/subjects.ts';
import { type Broker, type Published, statusMessage } from '../../../../../src/testing/nats/broker.ts';
import type { MemoryStream } from '../../../../../src/testing/nats/stream.ts';

export const STREAM_SETTINGS = decisionsStreamSettings(subjectsOf(), 1);
const NOT_FOUND = { error: { code: 400, err_code: 10_043, description: 'sequence not found' } };

/**
 * Adds the requests that only members send to a stream in memory. `test/faults/doubles/` compares them with JetStream.
 * @param metadata what a newer server says about its version. Without it, the stream is like one of nats-server 2.9.
 */
export function serveMembers(broker: Broker, stream: MemoryStream, metadata?: Record<string, string>): void {
  const { name } = STREAM_SETTINGS;
  const serve = (verb: string, answer: (request: Published) => Omit<Published, 'subject'>) =>
    broker.subscribe({
      subject: `$JS.API.${verb}`,
      receive: (request) => broker.publish({ ...answer(request), subject: request.reply ?? '' }),
    });
  const json = (body: object) => ({ data: Buffer.from(JSON.stringify(body)) });
  const direct = (request: Parameters<MemoryStream['find']>[0]) => {
    const message = stream.find(request);
    if (message === undefined) return statusMessage('', 404);
    const fields = new Map([
      ['Nats-Stream', name],
      ['Nats-Subject', message.subject],
      ['Nats-Sequence', String(message.sequence)],
      ['Nats-Time-Stamp', new Date(message.storedMs).toISOString()],
    ]);
    const text = () => `NATS/1.0\r\n${[...fields].map((field) => `${field.join(': ')}\r\n`).join('')}\r\n`;
    return { data: message.data, headers: { get: (field: string) => fields.get(field) ?? '', toString: text } };
  };
  serve(`STREAM.INFO.${name}`, () =>
    json({
      created: 'once',
      config: { ...STREAM_SETTINGS, metadata },
      state: { last_seq: stream.lastSequence, messages: stream.messages.length },
    }),
  );
  serve(`DIRECT.GET.${name}`, ({ data }) => direct(jsonIn(data) as { seq: number }));
  serve(`DIRECT.GET.${name}.>`, ({ subject }) => direct({ last_by_subj: subject.split(`${name}.`)[1] ?? '' }));
  serve(`STREAM.MSG.DELETE.${name}`, ({ data }) => {
    const message = stream.find({ seq: (jsonIn(data) as { seq: number }).seq });
    if (message !== undefined) stream.remove(message);
    return json(message === undefined ? NOT_FOUND : { success: true });
  });
}
