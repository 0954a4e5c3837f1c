import type { RecordedEvent, RecordedMessage, Recording } from '../../page/recording.ts';

const REGISTER = 'seats.14C';

/**
 * Records by hand how n1 dies after its fast accept has reached n2 alone, and how n3 finishes the write: it proposes alice, and not
 * its own bob.
 */
export function duel(): Recording {
  const events: RecordedEvent[] = [];
  let messages = 0;
  const message = (type: string, ballot: string, value?: string): RecordedMessage => {
    return { type, register: REGISTER, ballot, ...(value === undefined ? {} : { value }), fields: { ballot } };
  };
  const send = (sentMs: number, from: string, to: string, about: RecordedMessage, receivedMs?: number) => {
    messages += 1;
    const id = `m${messages}`;
    events.push({ atMs: sentMs, type: 'sent', id, from, to, message: about });
    if (receivedMs === undefined) events.push({ atMs: sentMs + 0.8, type: 'lost', id });
    else events.push({ atMs: receivedMs, type: 'received', id });
    return id;
  };
  const save = (atMs: number, member: string, promised: string, value?: string, ballot = promised) => {
    const accepted = value === undefined ? null : { ballot, value };
    events.push({
      atMs,
      type: 'saved',
      member,
      registers: [{ register: REGISTER, promised, accepted, decided: false }],
    });
  };
  for (const member of ['n1', 'n2', 'n3']) events.push({ atMs: 0, type: 'state', member, state: 'serving' });
  events.push({ atMs: 0, type: 'charge', member: 'n1', takesWrites: true });
  const called = { type: 'called', operation: 'write', register: REGISTER } as const;
  events.push({ ...called, atMs: 10, id: 'c1', client: 'a client', member: 'n1', value: 'alice' });
  send(10.1, 'n1', 'n2', message('open', '0', 'alice'), 10.5);
  send(10.1, 'n1', 'n3', message('open', '0', 'alice'));
  events.push({ atMs: 10.6, type: 'state', member: 'n1', state: 'down' });
  save(12, 'n2', '0', 'alice');
  events.push({ atMs: 500, type: 'charge', member: 'n3', takesWrites: true });
  events.push({ ...called, atMs: 600, id: 'c2', client: 'another', member: 'n3', value: 'bob' });
  send(600.1, 'n3', 'n2', message('prepare', '1/n3'), 600.4);
  save(602, 'n3', '1/n3');
  save(602.2, 'n2', '1/n3', 'alice', '0');
  send(602.3, 'n2', 'n3', message('promised', '1/n3', 'alice'), 602.7);
  send(602.8, 'n3', 'n2', message('accept', '1/n3', 'alice'), 603.2);
  save(604.8, 'n3', '1/n3', 'alice');
  save(605, 'n2', '1/n3', 'alice');
  send(605.1, 'n2', 'n3', message('accepted', '1/n3'), 605.5);
  events.push({ atMs: 605.6, type: 'chosen', register: REGISTER, ballot: '1/n3', value: 'alice' });
  events.push({ atMs: 605.6, type: 'learned', member: 'n3', register: REGISTER });
  events.push({ atMs: 605.7, type: 'returned', id: 'c2', outcome: 'lost', value: 'alice' });
  send(606, 'n3', 'n2', message('decide', '1/n3', 'alice'), 606.3);
  events.push({ atMs: 606.4, type: 'learned', member: 'n2', register: REGISTER });
  const header = { format: 'stele-recording', version: 1, source: 'simulated', members: ['n1', 'n2', 'n3'] } as const;
  return { header: { ...header, notes: ['Made by hand, for a test.'] }, events };
}
